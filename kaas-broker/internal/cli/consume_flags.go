package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/console"
)

// consumeFlags are the flags of `kaas consume`.
type consumeFlags struct {
	console.Consumption

	fromBeginning bool
	offset        string
	idleMillis    int64
	minMessages   int
	format        string
	properties    []string
	print         func(out io.Writer, records []*kgo.Record) error
}

func (f *consumeFlags) add(flags *pflag.FlagSet, p *Process) {
	flags.StringVarP(&f.Topic, "topic", "t", "", "read topic `NAME`")
	f.ClientConfig = addCluster(flags, p, &f.Servers)
	flags.BoolVar(&f.fromBeginning, "from-beginning", false, "begin with the first record that there is, instead of the next one to come")
	flags.IntVar(&f.MaxMessages, "max-messages", 0, "end after `N` records")
	flags.Int64Var(&f.idleMillis, "timeout-ms", 0, "end when no record has come for `N` milliseconds")
	flags.IntVar(&f.minMessages, "min-messages", 0, "end with exit code 1 if fewer than `N` records have come, for tests")
	flags.StringVarP(&f.Group, "group", "g", "", "share the partitions with the other consumers of group `NAME`, and go on where it has ended")
	flags.StringVar(&f.ShareGroup, "share-group", "", "divide the records with the other members of share group `NAME`, and accept those that are printed")
	flags.Int32Var(&f.Partition, "partition", console.AllPartitions, "read only partition `N`")
	flags.StringVar(&f.offset, "offset", "", "begin the partition at `OFFSET`: a number, earliest or latest")
	flags.StringVarP(&f.format, "output", "o", formatText, "print `FORMAT`: text, or json for an object in each line with all that is known")
	flags.StringVar(&f.format, "format", formatText, "the same as --output `FORMAT`")
	flags.StringArrayVar(&f.properties, "property", nil, "print more as text, as `KEY=VALUE` says: print.key=true, key.separator=TEXT (default: a tab), print.timestamp, print.partition, print.offset, print.headers; may be repeated")
	flags.DurationVar(&f.Timeout, "timeout", defaultTimeout, "give up when the cluster does not answer for `TIME`")
	flags.Lookup("partition").DefValue = "0" // which is not shown
}

// check validates the command line, and fills in the fields that follow from it.
func (f *consumeFlags) check(flags *pflag.FlagSet, args []string) error {
	f.Idle = time.Duration(f.idleMillis) * time.Millisecond
	onePartition := flags.Changed("partition")
	switch {
	case len(args) > 0:
		return fmt.Errorf("unexpected argument %q: the topic is named with --topic", args[0])
	case onePartition && f.Partition < 0:
		return fmt.Errorf("--partition %d: partitions are counted from 0", f.Partition)
	case onePartition && f.Group != "":
		return errors.New("--group and --partition exclude each other: a group chooses partitions itself")
	case f.ShareGroup != "" && (f.Group != "" || onePartition || f.offset != ""):
		return errors.New("--share-group excludes --group, --partition and --offset: the broker chooses the records")
	case f.ShareGroup != "" && f.fromBeginning:
		return errors.New("--share-group excludes --from-beginning: first run kaas groups reset-offsets GROUP --share --topic TOPIC --to earliest")
	case f.offset != "" && !onePartition:
		return errors.New("--offset needs --partition: each partition counts its own")
	case f.offset != "" && f.fromBeginning:
		return errors.New("--offset and --from-beginning exclude each other")
	case f.MaxMessages < 0 || f.minMessages < 0 || f.idleMillis < 0:
		return errors.New("--max-messages, --min-messages and --timeout-ms cannot be negative")
	}
	if err := errors.Join(f.start(), f.printer()); err != nil {
		return err
	}
	return cmp.Or(checkTopic(f.Topic), checkTimeout(f.Timeout))
}

// start understands where to begin.
func (f *consumeFlags) start() error {
	switch {
	case f.fromBeginning || f.offset == "earliest":
		f.Start = kgo.NewOffset().AtStart()
	case f.offset == "" || f.offset == "latest":
		f.Start = kgo.NewOffset().AtEnd()
	default:
		offset, err := strconv.ParseInt(f.offset, 10, 64)
		if err != nil || offset < 0 {
			return fmt.Errorf("--offset %s: want a number from 0 on, earliest or latest", f.offset)
		}
		f.Start = kgo.NewOffset().At(offset)
	}
	return nil
}

// fromNowOn reports whether records that are there already are left out.
func (f *consumeFlags) fromNowOn() bool {
	return !f.fromBeginning && f.Group == "" && f.ShareGroup == "" && (f.offset == "" || f.offset == "latest")
}

// printer understands how to print.
func (f *consumeFlags) printer() error {
	if f.format == formatJSON {
		f.print = console.PrintJSON
		if len(f.properties) > 0 {
			return errors.New("--property has no effect with -o json, which prints everything")
		}
		return nil
	}
	if f.format != formatText {
		return checkOutput(f.format)
	}
	var text console.Text
	switches := map[string]*bool{
		"print.key": &text.Key, "print.timestamp": &text.Timestamp, "print.partition": &text.Partition,
		"print.offset": &text.Offset, "print.headers": &text.Headers,
	}
	properties, err := parseProperties(f.properties, "print.key", "key.separator", "print.timestamp", "print.partition", "print.offset", "print.headers")
	if err != nil {
		return err
	}
	for key, on := range switches {
		if *on, err = properties.on(key); err != nil {
			return err
		}
	}
	text.Separator = properties.separator()
	f.print = text.Print
	return nil
}

const consumeHelp = `kaas consume prints the records of a topic, on any Kafka.

In JSON, keys and values that are not UTF-8 are in keyBase64 and valueBase64, and timestamps are milliseconds since 1970.
The number of records goes to standard error.

Exit codes: 0 ended by --max-messages, --timeout-ms, a signal or a closed pipe; 1 something is wrong with the topic or the
connection, a record is unreadable, or fewer records than --min-messages have come; 2 wrong usage.`

const consumeExamples = `Print what comes from now on, until Ctrl-C:
  kaas consume --topic greetings

Print all that there is, and end when nothing has come for a second:
  kaas consume --topic greetings --from-beginning --timeout-ms 1000

With their keys, or with everything that is known of them:
  kaas consume --topic people --from-beginning --property print.key=true
  kaas consume --topic people --from-beginning -o json

Ten records of a partition, from offset 42 on:
  kaas consume --topic greetings --partition 0 --offset 42 --max-messages 10

As a member of a group, which goes on where it has ended:
  kaas consume --topic greetings --group readers --from-beginning

As a worker of a queue, where each record goes to one member:
  kaas consume --topic jobs --share-group workers

In a pod of Kubernetes, where the image has no shell:
  kubectl exec kaas-0 -- /kaas consume --topic greetings --from-beginning --timeout-ms 1000

In a test, which fails unless a record comes within ten seconds:
  kaas consume --topic greetings --from-beginning --max-messages 1 --min-messages 1 --timeout-ms 10000`
