package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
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

	headers, properties, files      []string
	key, partitioner, input, output string
}

func (f *produceFlags) add(flags *pflag.FlagSet, p *Process) {
	flags.StringVarP(&f.Topic, "topic", "t", "", "write to topic `NAME`, which brokers create if auto.create.topics.enable is true")
	f.ClientConfig = addCluster(flags, p, &f.Servers)
	flags.StringVar(&f.input, "input", formatText, "read `FORMAT`: text, or json as kaas consume -o json prints it")
	flags.StringArrayVar(&f.files, "file", nil, "write `FILE`, or - for standard input, unchanged as one record; may be repeated")
	flags.StringArrayVar(&f.properties, "property", nil, "set `KEY=VALUE`: parse.key=true, key.separator=TEXT (default: a tab); may be repeated")
	flags.StringVarP(&f.key, "key", "k", "", "give each record the key `KEY`")
	flags.Int32VarP(&f.Partition, "partition", "p", console.AllPartitions, "write to partition `N`; above 0, the topic must exist")
	flags.Lookup("partition").DefValue = "0" // which is not shown
	flags.StringVar(&f.partitioner, "partitioner", "java", "hash keys as `CLIENT` does: java (also franz-go), librdkafka or sarama")
	flags.BoolVar(&f.Tombstones, "tombstone", false, "write a null value for --key, or else for each argument, line or file as a key")
	flags.BoolVarP(&f.EmptyAsNull, "empty-as-null", "Z", false, "write each empty value as null, which is a tombstone")
	flags.StringArrayVarP(&f.headers, "header", "H", nil, "add the header `KEY=VALUE` to each record; may be repeated")
	addOutput(flags, &f.output)
	flags.DurationVar(&f.Timeout, "timeout", defaultTimeout, "give up when the cluster does not answer for `TIME`")
}

// check validates the command line, and fills in the fields that follow from it.
func (f *produceFlags) check(flags *pflag.FlagSet, values []string) error {
	if err := cmp.Or(checkTopic(f.Topic), checkTimeout(f.Timeout), checkOutput(f.output), checkPartition(flags, f.Partition), f.checkInput(flags)); err != nil {
		return err
	}
	if flags.Changed("key") {
		f.Key = []byte(f.key)
	}
	if flags.Changed("partitioner") && flags.Changed("partition") {
		return errors.New("--partition and --partitioner exclude each other")
	}
	var err error
	if f.Partitioner, err = console.ParsePartitioner(f.partitioner); err != nil {
		return fmt.Errorf("--partitioner %s: %w", f.partitioner, err)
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
	case f.Key != nil && f.Tombstones && (strings.Join(values, "") != "" || len(f.files) > 0):
		return errors.New("--key with --tombstone takes no value")
	case slices.Contains(values[slices.Index(values, "-")+1:], "-"):
		return errors.New("- is repeated, but standard input can be read only once")
	case f.ClientConfig.Path == "-" && f.readsLines(values):
		return errors.New("--command-config and the records cannot both come from standard input")
	case len(f.files) > 0 && keys:
		return errors.New("--file is not split by --property parse.key=true: name the key with --key")
	case len(f.files) > 0 && len(values) > 0:
		return fmt.Errorf("unexpected argument %q: repeat --file for each file", values[0])
	case keys:
		f.KeySeparator = properties.separator()
	case properties["key.separator"] != "":
		return errors.New("--property key.separator has no effect without --property parse.key=true")
	}
	return checkFiles(f.files)
}

// readsLines reports whether records come from the lines of standard input.
func (f *produceFlags) readsLines(values []string) bool {
	if len(values) > 0 {
		return slices.Contains(values, "-")
	}
	return len(f.files) == 0 && (f.Key == nil || !f.Tombstones)
}

func (f *produceFlags) checkInput(flags *pflag.FlagSet) error {
	switch f.JSON = f.input == formatJSON; {
	case f.input == formatText:
		return nil
	case !f.JSON:
		return fmt.Errorf("--input %s: want text or json", f.input)
	case len(f.files) > 0:
		return errors.New("--input json excludes --file, which makes one record of a file: write < FILE")
	}
	for _, name := range []string{"key", "property", "tombstone", "empty-as-null"} {
		if flags.Changed(name) {
			return fmt.Errorf("--input json excludes --%s: each line has its own key and value", name)
		}
	}
	return nil
}

// checkFiles finds a mistyped name before any record is written.
func checkFiles(paths []string) error {
	for i, path := range paths {
		if path == "-" {
			if slices.Index(paths, path) < i {
				return errors.New("--file - is repeated, but standard input is one record")
			}
		} else if info, err := os.Stat(path); err != nil {
			return fmt.Errorf("--file: %w", err)
		} else if info.IsDir() {
			return fmt.Errorf("--file %s: this is a directory", path)
		}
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

const produceHelp = `kaas produce writes each argument, file or line of standard input as a record, on any Kafka.

The argument - stands for the lines of standard input.
Each record is written once, with acks=all. An empty argument, file or line is an empty value, not a tombstone.
Lines end with LF, CRLF or CR, lose their byte order mark, and are converted from UTF-16 if they begin with its mark.
A tombstone deletes a key only in its own partition, which kaas consume --key finds, and --partition chooses.

With --input json, each line is an object with value or valueBase64, and optionally key or keyBase64, headers and
timestamp. Its topic, partition and offset are ignored. An invalid line ends the command, after the earlier ones are written.

Exit codes: 0 all records are written; 1 some are not, and the message says how many are; 2 wrong usage.`

const produceExamples = `Write arguments, lines, or one binary message:
  kaas produce --topic greetings hello world
  kaas produce --topic greetings < lines.txt
  kaas produce --topic orders --key 17 --file order.avro

Write keys, and delete them from a compacted topic:
  kaas produce --topic people --property parse.key=true --property key.separator=: ada:countess
  kaas produce --topic people --key ada --tombstone --partition 2
  kaas produce --topic people --tombstone --partitioner librdkafka < keys.txt

Copy records with their keys, headers and timestamps:
  kaas consume --topic failed --until-end -o json | kaas produce --topic orders --input json

In a Kubernetes pod:
  kubectl exec -i kaas-0 -- /kaas produce --topic greetings < lines.txt`
