package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/console"
)

const (
	keyIsolation    = "isolation.level"
	readCommitted   = "read_committed"
	readUncommitted = "read_uncommitted"
)

// consumeFlags are the flags of `kaas consume`.
type consumeFlags struct {
	console.Consumption

	fromBeginning bool
	offset        string
	since         string
	isolation     string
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
	flags.Int64Var(&f.Last, "last", 0, "begin with the last `N` records of each partition")
	flags.StringVar(&f.since, "since", "", "begin at `TIME`: an age such as 15m or 7d, a date in UTC, a time in RFC 3339, or milliseconds since 1970")
	flags.BoolVarP(&f.UntilEnd, "until-end", "e", false, "end where the partitions end now; begins with the first record unless a flag says otherwise")
	flags.StringVar(&f.isolation, "isolation-level", "", "read at `LEVEL`: read_committed leaves out aborted records (default: isolation.level of --command-config, or read_uncommitted)")
	flags.IntVarP(&f.MaxMessages, "max-messages", "n", 0, "end after `N` records of all partitions together; 0 is no limit")
	flags.Int64Var(&f.idleMillis, "timeout-ms", 0, "end when no record has come for `N` milliseconds")
	flags.IntVar(&f.minMessages, "min-messages", 0, "end with exit code 1 if fewer than `N` records have come, for tests")
	flags.StringVarP(&f.Group, "group", "g", "", "share the partitions with the other consumers of group `NAME`, and go on where it has ended")
	flags.StringVar(&f.ShareGroup, "share-group", "", "divide the records with the other members of share group `NAME`, and accept those that are printed")
	flags.Int32VarP(&f.Partition, "partition", "p", console.AllPartitions, "read only partition `N`")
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
	case onePartition && f.Group != "":
		return errors.New("--group and --partition exclude each other: a group chooses partitions itself")
	case f.ShareGroup != "" && (f.Group != "" || onePartition || f.offset != ""):
		return errors.New("--share-group excludes --group, --partition and --offset: the broker chooses the records")
	case f.ShareGroup != "" && f.fromBeginning:
		return errors.New("--share-group excludes --from-beginning: first run kaas groups reset-offsets GROUP --share --topic TOPIC --to earliest")
	case f.ShareGroup != "" && (f.Last > 0 || f.since != "" || f.UntilEnd):
		return errors.New("--share-group excludes --last, --since and --until-end: the broker chooses the records")
	case f.ShareGroup != "" && f.isolation != "":
		return errors.New("--share-group excludes --isolation-level: run kaas config set -g GROUP share.isolation.level=LEVEL")
	case flags.Changed("isolation-level") && f.isolation != readCommitted && f.isolation != readUncommitted:
		return fmt.Errorf("--isolation-level %s: want %s or %s", f.isolation, readCommitted, readUncommitted)
	case flags.Changed("last") && f.Last <= 0:
		return fmt.Errorf("--last %d: want a number above 0", f.Last)
	case strings.HasPrefix(f.offset, "-"):
		return fmt.Errorf("--offset %s: want a number from 0 on, earliest or latest; --last counts from the end", f.offset)
	case f.offset != "" && !onePartition:
		return errors.New("--offset needs --partition: each partition counts its own")
	case f.MaxMessages < 0 || f.minMessages < 0 || f.idleMillis < 0:
		return errors.New("--max-messages, --min-messages and --timeout-ms cannot be negative")
	}
	if err := errors.Join(f.start(flags), f.printer()); err != nil {
		return err
	}
	return cmp.Or(checkTopic(f.Topic), checkTimeout(f.Timeout), checkPartition(flags, f.Partition))
}

// start parses the start position.
func (f *consumeFlags) start(flags *pflag.FlagSet) (err error) {
	given := slices.DeleteFunc([]string{"offset", "from-beginning", "last", "since"}, func(name string) bool {
		value := flags.Lookup(name).Value.String()
		return !flags.Changed(name) || value == "" || value == "false"
	})
	if len(given) > 1 {
		return fmt.Errorf("--%s and --%s exclude each other", given[0], given[1])
	}
	if flags.Changed("since") {
		if f.Since, err = admin.ParseTime(f.since, time.Now()); err != nil {
			return fmt.Errorf("--since %s: %w", f.since, err)
		}
	}
	switch {
	case f.offset == "earliest", f.offset == "" && (len(given) > 0 || f.UntilEnd):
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

// fromNowOn reports whether existing records are skipped.
func (f *consumeFlags) fromNowOn() bool {
	return f.Start == kgo.NewOffset().AtEnd() && f.Group == "" && f.ShareGroup == ""
}

// isolate takes the isolation level from the flag, or else from the client properties.
func (f *consumeFlags) isolate(ctx context.Context) (err error) {
	if f.isolation == "" && f.ShareGroup == "" {
		f.isolation, err = f.ClientConfig.Choice(ctx, keyIsolation, readUncommitted, readCommitted)
	}
	f.ReadCommitted = f.isolation == readCommitted
	return err
}

// printer parses the output format.
func (f *consumeFlags) printer() error {
	if f.format == formatJSON {
		f.print = console.PrintJSON
		if len(f.properties) > 0 {
			return errors.New("--property has no effect with -o json, which prints everything")
		}
		return nil
	}
	if err := checkOutput(f.format); err != nil && strings.Contains(f.format, "%") {
		return fmt.Errorf("%w; --property adds fields to the text", err)
	} else if err != nil { // in kcat and rpk, -o is the offset
		return fmt.Errorf("%w; --from-beginning, --last, --since or --offset choose the start", err)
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

--last counts records in each partition, and --max-messages in all together. A group continues at its committed offsets:
--from-beginning, --last and --since apply only to partitions without one, and --until-end to those of this member.
With read_committed, a partition ends before its first open transaction.

In JSON, keys and values that are not UTF-8 are in keyBase64 and valueBase64, and timestamps are milliseconds since 1970.
The number of records goes to standard error.

Exit codes: 0 ended by --until-end, --max-messages, --timeout-ms, a signal or a closed pipe; 1 something is wrong with
the topic or the connection, a record is unreadable, or fewer records than --min-messages have come; 2 wrong usage.`

const consumeExamples = `Print what comes from now on, until Ctrl-C:
  kaas consume --topic greetings

Print all that there is, and end:
  kaas consume --topic greetings --until-end

The last five records of each partition, or those of the last quarter of an hour:
  kaas consume --topic greetings --last 5 --until-end
  kaas consume --topic greetings --since 15m --until-end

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
  kubectl exec kaas-0 -- /kaas consume --topic greetings --until-end

In a test, which fails unless a record comes within ten seconds:
  kaas consume --topic greetings --from-beginning --max-messages 1 --min-messages 1 --timeout-ms 10000`
