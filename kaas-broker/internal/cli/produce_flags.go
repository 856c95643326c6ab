package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/console"
)

// produceFlags are the flags of `kaas produce`.
type produceFlags struct {
	console.Production

	headers, properties []string
	key, output         string
}

func (f *produceFlags) add(flags *pflag.FlagSet, p *Process) {
	flags.StringVarP(&f.Topic, "topic", "t", "", "write to topic `NAME`, which is made if there is none")
	f.ClientConfig = addCluster(flags, p, &f.Servers)
	flags.StringArrayVar(&f.properties, "property", nil, "read lines as `KEY=VALUE` says: parse.key=true, key.separator=TEXT (default: a tab); may be repeated")
	flags.StringVarP(&f.key, "key", "k", "", "give each record the key `KEY`")
	flags.Int32VarP(&f.Partition, "partition", "p", console.AllPartitions, "write to partition `N`, whatever the key is; above 0, the topic must exist")
	flags.Lookup("partition").DefValue = "0" // which is not shown
	flags.BoolVar(&f.Tombstones, "tombstone", false, "write a null value for --key, or else for each argument or line as a key")
	flags.BoolVarP(&f.EmptyAsNull, "empty-as-null", "Z", false, "write each empty value as null, which is a tombstone")
	flags.StringArrayVarP(&f.headers, "header", "H", nil, "add the header `KEY=VALUE` to each record; may be repeated")
	addOutput(flags, &f.output)
	flags.DurationVar(&f.Timeout, "timeout", defaultTimeout, "give up when the cluster does not answer for `TIME`")
}

// check validates the command line, and fills in the fields that follow from it.
func (f *produceFlags) check(flags *pflag.FlagSet, values []string) error {
	if err := cmp.Or(checkTopic(f.Topic), checkTimeout(f.Timeout), checkOutput(f.output), checkPartition(flags, f.Partition)); err != nil {
		return err
	}
	if flags.Changed("key") {
		f.Key = []byte(f.key)
	}
	for _, text := range f.headers {
		key, value, is := strings.Cut(text, "=")
		if !is {
			return fmt.Errorf("--header %s: want KEY=VALUE", text)
		}
		f.Headers = append(f.Headers, kgo.RecordHeader{Key: key, Value: []byte(value)})
	}
	properties, err := parseProperties(f.properties, "parse.key", "key.separator")
	if err != nil {
		return err
	}
	keys, err := properties.on("parse.key")
	switch {
	case err != nil:
		return err
	case f.Key != nil && keys:
		return errors.New("--key and --property parse.key=true exclude each other")
	case f.Key != nil && f.Tombstones && strings.Join(values, "") != "":
		return errors.New("--key with --tombstone takes no value")
	case keys:
		f.KeySeparator = properties.separator()
	case properties["key.separator"] != "":
		return errors.New("--property key.separator has no effect without --property parse.key=true")
	}
	return nil
}

func checkPartition(flags *pflag.FlagSet, partition int32) error {
	if flags.Changed("partition") && partition < 0 {
		return fmt.Errorf("--partition %d: partitions are counted from 0", partition)
	}
	return nil
}

func checkTopic(topic string) error {
	if topic == "" {
		return errors.New("no topic is named: write --topic NAME")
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

const produceHelp = `kaas produce writes records to a topic, on any Kafka.

Each record is written once, and counts when all replicas have it (acks=all). Their number goes to standard error.
An empty argument or line is an empty value, not a tombstone. --key with --tombstone does not read standard input.
Lines may end with LF, CRLF or CR. UTF-16 and UTF-32 are converted to UTF-8; other bytes are written unchanged.

Exit codes: 0 all records are written; 1 some are not, and the message says how many are; 2 wrong usage.`

const produceExamples = `Write two records, one for each argument:
  kaas produce --topic greetings hello world

Write each line of a file, or of what is typed until Ctrl-D:
  kaas produce --topic greetings < lines.txt
  kaas produce --topic greetings

Records with the same key stay in order:
  kaas produce --topic people --key ada countess mathematician
  kaas produce --topic people --property parse.key=true --property key.separator=: ada:countess

Delete one key, or several, from a compacted topic:
  kaas produce --topic people --key ada --tombstone
  kaas produce --topic people --tombstone < keys.txt

In a pod of Kubernetes, where the image has no shell:
  kubectl exec kaas-0 -- /kaas produce --topic greetings hello
  kubectl exec -i kaas-0 -- /kaas produce --topic greetings < lines.txt

Read them again:
  kaas consume --topic greetings --from-beginning`
