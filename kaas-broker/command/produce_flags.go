package command

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/console"
)

// defaultPatience is how long a cluster needs to come up, and some more.
const defaultPatience = 30 * time.Second

// produceFlags are the flags and arguments of `kaas produce`.
type produceFlags struct {
	console.Production

	headers, properties []string
	values              []string
}

func (f *produceFlags) set(environ []string) *pflag.FlagSet {
	flags := newFlagSet(commandProduce)
	flags.StringVar(&f.Topic, "topic", "", "write to topic `NAME`, which is made if there is none")
	f.ClientConfig = addCluster(flags, environ, &f.Servers)
	flags.StringArrayVar(&f.properties, "property", nil, "read lines as `KEY=VALUE` says: parse.key=true, key.separator=TEXT (default: a tab); may be repeated")
	flags.StringArrayVar(&f.headers, "header", nil, "add the header `KEY=VALUE` to each record; may be repeated")
	flags.DurationVar(&f.Patience, "timeout", defaultPatience, "give up when the cluster does not answer for `TIME`")
	return flags
}

// parseProduce reads the command line. The error is pflag.ErrHelp or says what is wrong.
func parseProduce(args, environ []string) (produceFlags, error) {
	var f produceFlags
	flags := f.set(environ)
	if err := flags.Parse(args); err != nil {
		return f, err
	}
	f.values = flags.Args()
	if err := checkTopic(f.Topic, f.Patience); err != nil {
		return f, err
	}
	for _, text := range f.headers {
		key, value, is := strings.Cut(text, "=")
		if !is {
			return f, fmt.Errorf("--header %s: want KEY=VALUE", text)
		}
		f.Headers = append(f.Headers, kgo.RecordHeader{Key: key, Value: []byte(value)})
	}
	properties, err := parseProperties(f.properties, "parse.key", "key.separator")
	if err != nil {
		return f, err
	}
	keys, err := properties.on("parse.key")
	switch {
	case err != nil:
		return f, err
	case keys:
		f.KeySeparator = properties.separator()
	case properties["key.separator"] != "":
		return f, errors.New("--property key.separator has no effect without --property parse.key=true")
	}
	return f, nil
}

func checkTopic(topic string, patience time.Duration) error {
	switch {
	case topic == "":
		return errors.New("no topic is named: write --topic NAME")
	case patience <= 0:
		return fmt.Errorf("--timeout %v: want a time above 0, such as 30s", patience)
	}
	return nil
}

// lineProperties are those of Kafka's console tools, given with --property.
type lineProperties map[string]string

func parseProperties(texts []string, known ...string) (lineProperties, error) {
	properties := lineProperties{}
	for _, text := range texts {
		key, value, is := strings.Cut(text, "=")
		if !is {
			return nil, fmt.Errorf("--property %s: want KEY=VALUE", text)
		}
		if !slices.Contains(known, key) {
			return nil, fmt.Errorf("--property %s: want one of %s", key, strings.Join(known, ", "))
		}
		properties[key] = value
	}
	return properties, nil
}

func (p lineProperties) on(key string) (bool, error) {
	if p[key] == "" {
		return false, nil
	}
	on, err := strconv.ParseBool(p[key])
	if err != nil {
		return false, fmt.Errorf("--property %s=%s: want true or false", key, p[key])
	}
	return on, nil
}

func (p lineProperties) separator() string {
	if p["key.separator"] == "" {
		return "\t"
	}
	return p["key.separator"]
}

const produceHead = `kaas produce writes records to a topic, on any Kafka.

Usage: kaas produce --topic NAME [flags] [VALUE...]

Write two records, one for each argument:
  kaas produce --topic greetings hello world

Write each line of a file, or of what is typed until Ctrl-D:
  kaas produce --topic greetings < lines.txt
  kaas produce --topic greetings

Records with the same key stay in order:
  kaas produce --topic people --property parse.key=true --property key.separator=: ada:countess

In a pod of Kubernetes, where the image has no shell:
  kubectl exec kaas-0 -- /kaas produce --topic greetings hello
  kubectl exec -i kaas-0 -- /kaas produce --topic greetings < lines.txt

Read them again:
  kaas consume --topic greetings --from-beginning

Flags:
`

const produceTail = `
Each record is written once, and counts when all replicas have it (acks=all). Their number goes to standard error.

Exit codes: 0 all records are written; 1 some are not, and the message says how many are; 2 wrong usage.
`
