package main

import (
	"io/fs"
	"maps"
	"path"
	"regexp"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

const (
	commandsPage = "docs/reference/commands.md"
	settingsPage = "docs/reference/settings.md"
)

// product holds the names that examples may use.
type product struct {
	commands      map[string]command // by their words, such as "kaas users add"
	brokerKeys    set
	topicKeys     set
	ownNames      set // kaas.* names and KAAS_* variables in the source and the reference
	makeTargets   set
	makeVariables set
	chart         *inventory.Schema
}

type set map[string]bool

// command is a program or a subcommand.
type command struct {
	flags map[string]bool // true for a flag that takes a value
	group bool            // its first argument can only be a subcommand
}

var (
	commandHeading = regexp.MustCompile(`^#+ (kaas[a-z -]*)$`)
	flagRow        = regexp.MustCompile("^\\| `(?:(-\\w), )?(--[\\w.-]+)( [^`]+)?`")
	keyRow         = regexp.MustCompile("^(?:\\||-) (`[a-z][a-z0-9.*]+`(?:, `[^`]+`)*)")
	ownName        = regexp.MustCompile(`\bkaas(?:\.[a-z0-9_]+)+|\bKAAS_[A-Z0-9_]+`)
	makeTarget     = regexp.MustCompile(`(?m)^([a-z][a-z-]*):`)
	makeVariable   = regexp.MustCompile(`(?m)^([A-Z_]+) *[?:]?=`)
)

func readProduct(tree fs.FS, files map[string]string) (product, error) {
	p := product{
		commands: readCommands(files[commandsPage]), brokerKeys: set{}, topicKeys: set{}, ownNames: set{},
		makeTargets: matches(makeTarget, files["Makefile"]), makeVariables: matches(makeVariable, files["Makefile"]),
	}
	keys := p.brokerKeys
	for line := range strings.Lines(files[settingsPage]) {
		if strings.HasPrefix(line, "## ") {
			if keys = p.brokerKeys; strings.HasPrefix(line, "## Topic") {
				keys = p.topicKeys
			}
		}
		if match := keyRow.FindStringSubmatch(line); match != nil {
			for key := range strings.SplitSeq(match[1], ", ") {
				keys[strings.Trim(key, "`")] = true
			}
		}
	}
	for name, text := range files {
		if path.Ext(name) != ".md" || strings.HasPrefix(text, generatedMark) {
			p.addOwnNames(name, text)
		}
	}
	var err error
	p.chart, err = inventory.ReadChart(tree)
	return p, err
}

func (p product) addOwnNames(file, text string) {
	prefixes := []string{"KAAS_", "kaas."}
	if strings.HasSuffix(file, "_test.go") { // tests have variables of their own, and misspell settings
		prefixes = prefixes[:1]
	}
	for line := range strings.Lines(text) {
		for _, prefix := range prefixes {
			if !strings.Contains(line, prefix) {
				continue
			}
			for _, name := range ownName.FindAllString(line, -1) {
				p.ownNames[name] = p.ownNames[name] || strings.HasPrefix(name, prefix)
			}
		}
	}
}

func matches(pattern *regexp.Regexp, text string) set {
	found := set{}
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		found[match[1]] = true
	}
	return found
}

// readCommands reads the headings and the tables of flags of the generated page.
func readCommands(page string) map[string]command {
	commands := map[string]command{}
	flags := map[string]bool{}
	common := map[string][]string{} // the rows before the first command, by long name
	add := func(row []string) { flags[row[1]], flags[row[2]] = row[3] != "", row[3] != "" }
	for line := range strings.SplitSeq(page, "\n") {
		if match := commandHeading.FindStringSubmatch(line); match != nil {
			name := match[1]
			flags = map[string]bool{"--help": false, "-h": false}
			commands[name] = command{flags: flags}
			if at := strings.LastIndex(name, " "); at > 0 {
				parent := commands[name[:at]].flags
				commands[name[:at]] = command{flags: parent, group: true}
				if strings.Contains(name[:at], " ") || name == "kaas repair-volumes" || name == "kaas rotate-keys" || name == "kaas init" { // which take a broker's flags
					maps.Copy(flags, parent)
				}
				if name == "kaas snapshots restore" { // which takes them too
					maps.Copy(flags, commands["kaas"].flags)
				}
			}
		}
		if row := flagRow.FindStringSubmatch(line); row != nil && len(commands) == 0 {
			common[row[2]] = row
		} else if row != nil {
			add(row)
		}
		for name, row := range common {
			if strings.HasPrefix(line, "[Common flags]") && strings.Contains(line, "`"+name+"`") {
				add(row)
			}
		}
	}
	return commands
}

// hasOwnName also accepts the variables whose names are composed at run time.
func (p product) hasOwnName(name string) bool {
	return p.ownNames[name] || strings.HasPrefix(name, "KAAS_LISTENER_NAME_") || strings.HasPrefix(name, "KAAS_NFS_")
}

// hasBrokerKey also accepts the keys of one listener and of a config provider.
func (p product) hasBrokerKey(key string) bool {
	if p.brokerKeys[key] || strings.HasPrefix(key, "config.providers.") {
		return true
	}
	for at, r := range key {
		if r == '.' && (p.brokerKeys[key[:at]+".*"] || strings.HasPrefix(key, "listener.name.") && p.brokerKeys[key[at+1:]]) {
			return true
		}
	}
	return false
}
