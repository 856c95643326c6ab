package main

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// image matches the container image of kaas, whose arguments are those of the program.
	image = regexp.MustCompile(`^[\w./-]+/kaas:[\w.-]+$`)
	// commandWord matches what may be a subcommand or a make target, but no placeholder.
	commandWord = regexp.MustCompile(`^[a-z][a-z-]*$`)
	// assignedKey matches the keys in KEY=VALUE,KEY=VALUE.
	assignedKey = regexp.MustCompile(`(?:^|,)([a-z][a-z0-9.-]*)=`)
)

// checkCall checks one simple command.
func (c *checker) checkCall(at place, words []string) {
	if len(words) == 0 {
		return
	}
	for _, word := range words {
		c.checkOwnName(at, word) // such as docker's -e KAAS_DATA_DIR=/data
	}
	program, args := path.Base(words[0]), words[1:]
	switch program {
	case "kaas", "kaas-log", "kaas-operator":
		c.checkProgram(at, program, args)
	case "make":
		c.checkMake(at, args)
	case "helm":
		for _, value := range flagValues(args, "--set", "--set-string", "--set-json") {
			c.checkSet(at, value)
		}
	case "kafka-topics.sh", "kafka-configs.sh":
		c.checkKafkaTool(at, args)
	case "sudo", "exec", "time":
		c.checkCall(at, args)
	case "kubectl":
		if i := slices.Index(args, "--"); i >= 0 {
			c.checkCall(at, args[i+1:])
		}
	case "docker", "podman":
		if i := slices.IndexFunc(args, image.MatchString); i > 0 && args[0] == "run" && !slices.Contains(args, "--entrypoint") {
			c.checkProgram(at, "kaas", args[i+1:])
		}
	default:
		if strings.HasPrefix(words[0], "scripts/") || strings.HasPrefix(words[0], "deploy/") || strings.HasPrefix(words[0], "rigs/") {
			c.checkTarget(at, words[0], "")
		}
	}
}

// checkProgram checks the subcommands and flags of a program of the project.
func (c *checker) checkProgram(at place, name string, args []string) {
	for _, override := range flagValues(args, "--override") {
		key, _, _ := strings.Cut(override, "=")
		c.checkBrokerKey(at, key)
	}
	var flags []string
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		current, arg := c.product.commands[name], args[i]
		switch _, exists := c.product.commands[name+" "+arg]; {
		case strings.HasPrefix(arg, "-") && arg != "-":
			flag, _, hasValue := strings.Cut(arg, "=")
			flags = append(flags, flag)
			if current.flags[flag] && !hasValue {
				i++
			}
		case exists:
			name += " " + arg
		case arg == "help":
			return
		case current.group && commandWord.MatchString(arg) && (len(flags) == 0 || current.knows(flags[len(flags)-1])):
			c.reportf(at, "%s has no command %s", name, arg)
			return
		}
	}
	c.checkSettingArguments(at, name, args)
	for _, flag := range flags {
		if !c.product.commands[name].knows(flag) {
			c.reportf(at, "%s has no flag %s", name, flag)
		}
	}
}

// checkSettingArguments checks the KEY=VALUE arguments of the commands that change settings.
func (c *checker) checkSettingArguments(at place, command string, args []string) {
	ofTopic := strings.HasPrefix(command, "kaas topics ") && command != "kaas topics restore" // it has TOPIC=NEW
	if !ofTopic && command != "kaas config set" {
		return
	}
	for _, arg := range args {
		match := assignedKey.FindStringSubmatch(arg)
		switch {
		case match == nil, slices.Contains(args, "--loggers"): // the keys are names of loggers
		case ofTopic || len(flagValues(args, "-t", "--topic")) > 0:
			c.checkTopicKey(at, match[1])
		default:
			c.checkBrokerKey(at, match[1])
		}
	}
}

func (c command) knows(flag string) bool {
	_, known := c.flags[flag]
	return known
}

// checkMake also accepts test-NAME, which is an alias of a suite.
func (c *checker) checkMake(at place, args []string) {
	for _, arg := range args {
		variable, value, assigns := strings.Cut(arg, "=")
		switch {
		case arg == "-C" || arg == "-f": // another Makefile
			return
		case variable == "ARGS":
			_ = c.checkShell(snippet{place: at, text: "kaas " + value}) // make would report bad quoting
		case variable == "SUITE" && commandWord.MatchString(value) && !c.product.makeTargets["suite-"+value]:
			c.reportf(at, "the Makefile has no suite %s", value)
		case assigns && !c.product.makeVariables[variable] && !c.product.ownNames[variable]:
			c.reportf(at, "the Makefile has no variable %s", variable)
		case commandWord.MatchString(arg) && !c.product.makeTargets[strings.Replace(arg, "test-", "suite-", 1)]:
			c.reportf(at, "the Makefile has no target %s", arg)
		}
	}
}

// checkKafkaTool checks the settings that Kafka's tools give to a topic or a broker.
func (c *checker) checkKafkaTool(at place, args []string) {
	entities := flagValues(args, "--entity-type")
	for _, value := range flagValues(args, "--config", "--add-config") {
		for _, match := range assignedKey.FindAllStringSubmatch(value, -1) {
			switch key := match[1]; {
			case slices.Contains(entities, "brokers"):
				c.checkBrokerKey(at, key)
			case slices.Contains(entities, "topics") || slices.Contains(args, "--topic"):
				c.checkTopicKey(at, key)
			}
		}
	}
}

func (c *checker) checkTopicKey(at place, key string) {
	if !c.product.topicKeys[key] {
		c.reportf(at, "there is no topic setting %s", key)
	}
}

func (c *checker) checkBrokerKey(at place, key string) {
	placeholder := key != strings.ToLower(key) || strings.Contains(key, expansion)
	if !placeholder && !c.product.hasBrokerKey(key) {
		c.reportf(at, "there is no broker setting %s", key)
	}
}

// flagValues returns the values of the named flags, written as --flag VALUE or --flag=VALUE.
func flagValues(args []string, names ...string) []string {
	var values []string
	for i, arg := range args {
		switch flag, value, joined := strings.Cut(arg, "="); {
		case !slices.Contains(names, flag):
		case joined:
			values = append(values, value)
		case i+1 < len(args):
			values = append(values, args[i+1])
		}
	}
	return values
}
