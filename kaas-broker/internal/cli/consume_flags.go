package cli

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/saturate"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/console"
)

const (
	keyIsolation    = "isolation.level"
	readCommitted   = "read_committed"
	readUncommitted = "read_uncommitted"
	formatRaw       = "raw"
)

// consumeFlags are the flags of `kaas consume`.
type consumeFlags struct {
	console.Consumption

	fromBeginning bool
	offset        string
	since, until  string
	isolation     string
	idleMillis    int64
	minMessages   int
	format        string
	properties    []string
	base64Keys    []string
	print         func(out io.Writer, records []*kgo.Record) error
}

func (f *consumeFlags) add(flags *pflag.FlagSet, p *Process) {
	flags.StringVarP(&f.Topic, "topic", "t", "", "read topic `NAME`")
	f.ClientConfig = addCluster(flags, p, &f.Servers)
	flags.BoolVar(&f.fromBeginning, "from-beginning", false, "begin with the first record, instead of the next new one")
	flags.Int64Var(&f.Last, "last", 0, "begin with the last `N` records of each partition")
	flags.StringVar(&f.since, "since", "", "begin at `TIME`: an age such as 15m, 2030-01-31 [12:00] [+01:00] (default: UTC), or milliseconds since 1970")
	flags.StringVar(&f.until, "until", "", "end each partition before its first record at or after `TIME`, written as for --since; implies --until-end")
	flags.BoolVarP(&f.UntilEnd, "until-end", "e", false, "end where the partitions end now; begins with the first record unless a flag says otherwise")
	flags.StringVar(&f.isolation, "isolation-level", "", "read at `LEVEL`: read_uncommitted also prints the records of aborted and open transactions (default: isolation.level of --command-config, or read_committed)")
	flags.IntVarP(&f.MaxMessages, "max-messages", "n", 0, "end after `N` records of all partitions together; 0 is no limit")
	flags.Int64Var(&f.idleMillis, "timeout-ms", 0, "end when no record has come for `N` milliseconds")
	flags.IntVar(&f.minMessages, "min-messages", 0, "end with exit code 1 if fewer than `N` records have come, for tests")
	flags.StringVarP(&f.Group, "group", "g", "", "join group `NAME`, and continue at its committed offsets")
	flags.StringVar(&f.ShareGroup, "share-group", "", "join share group `NAME`, and accept the printed records")
	flags.Int32VarP(&f.Partition, "partition", "p", console.AllPartitions, "read only partition `N`")
	flags.StringArrayVarP(&f.Keys, "key", "k", nil, "print only the records with the key `KEY`, from all partitions; may be repeated")
	flags.StringArrayVar(&f.base64Keys, "key-base64", nil, "the same as --key for a binary `KEY`, as in keyBase64 of --output json")
	flags.StringVar(&f.offset, "offset", "", "begin the partition at `OFFSET`: a number, earliest or latest")
	flags.StringVarP(&f.format, "output", "o", formatText, "print `FORMAT`: text, json (an object in each line), or raw (only the bytes of the values)")
	flags.StringVar(&f.format, "format", formatText, "the same as --output `FORMAT`")
	flags.StringArrayVar(&f.properties, "property", nil, "set `KEY=VALUE` for text: print.key=true, key.separator=TEXT (default: a tab), print.timestamp, print.partition, print.offset, print.headers; may be repeated")
	flags.DurationVar(&f.Timeout, "timeout", defaultTimeout, "give up when the cluster does not answer for `TIME`")
	flags.Lookup("partition").DefValue = "0" // which is not shown
}

// check validates the command line, and fills in the fields that follow from it.
func (f *consumeFlags) check(flags *pflag.FlagSet, args []string, terminal bool) error {
	f.Idle = saturate.Duration(f.idleMillis, time.Millisecond)
	f.UntilEnd = f.UntilEnd || flags.Changed("until")
	for _, encoded := range f.base64Keys {
		key, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return fmt.Errorf("--key-base64 %q: %w", encoded, err)
		}
		f.Keys = append(f.Keys, string(key))
	}
	onePartition := flags.Changed("partition")
	switch {
	case len(args) > 0:
		return fmt.Errorf("unexpected argument %q: the topic is named with --topic", args[0])
	case len(f.Keys) > 0 && f.Group+f.ShareGroup != "":
		return errors.New("--key excludes --group and --share-group: the group would skip the records of all other keys")
	case onePartition && f.Group != "":
		return errors.New("--group and --partition exclude each other: a group chooses partitions itself")
	case f.ShareGroup != "" && (f.Group != "" || onePartition || f.offset != ""):
		return errors.New("--share-group excludes --group, --partition and --offset: the broker chooses the records")
	case f.ShareGroup != "" && f.fromBeginning:
		return errors.New("--share-group excludes --from-beginning: first run kaas groups reset-offsets GROUP --share --topic TOPIC --to earliest")
	case f.ShareGroup != "" && (f.Last > 0 || f.since != "" || f.UntilEnd):
		return errors.New("--share-group excludes --last, --since, --until and --until-end: the broker chooses the records")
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
	if err := errors.Join(f.start(flags), f.printer(terminal)); err != nil {
		return err
	}
	return cmp.Or(checkTopic(f.Topic), checkTimeout(f.Timeout), checkPartition(flags, f.Partition))
}

// start parses the start position, and the time at which to end.
func (f *consumeFlags) start(flags *pflag.FlagSet) (err error) {
	given := slices.DeleteFunc([]string{"offset", "from-beginning", "last", "since"}, func(name string) bool {
		value := flags.Lookup(name).Value.String()
		return !flags.Changed(name) || value == "" || value == "false"
	})
	if len(given) > 1 {
		return fmt.Errorf("--%s and --%s exclude each other", given[0], given[1])
	}
	now := time.Now()
	if flags.Changed("since") {
		if f.Since, err = admin.ParseTime(f.since, now); err != nil {
			return fmt.Errorf("--since %s: %w", f.since, err)
		}
	}
	if flags.Changed("until") {
		if f.Until, err = admin.ParseTime(f.until, now); err != nil {
			return fmt.Errorf("--until %s: %w", f.until, err)
		}
		if !f.Until.After(f.Since) {
			return fmt.Errorf("--until %s is not later than --since %s", f.until, f.since)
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
		f.isolation, err = f.ClientConfig.Choice(ctx, keyIsolation, readCommitted, readUncommitted)
	}
	f.ReadCommitted = f.isolation == readCommitted
	return err
}

// printer parses the output format. Records are escaped for a terminal, and otherwise unchanged.
func (f *consumeFlags) printer(terminal bool) error {
	if f.format == formatJSON {
		f.print = console.JSON{Escape: terminal}.Print
		if len(f.properties) > 0 {
			return errors.New("--property has no effect with -o json, which prints everything")
		}
		return nil
	}
	if f.format == formatRaw {
		f.print = console.Raw{Escape: terminal}.Print
		if len(f.properties) > 0 {
			return errors.New("--property has no effect with -o raw, which prints only values")
		}
		return nil
	}
	if f.format != formatText {
		advice := "--from-beginning, --last, --since or --offset choose the start" // in kcat and rpk, -o is the offset
		if strings.Contains(f.format, "%") {
			advice = "--property adds fields to the text"
		}
		return fmt.Errorf("--output %s: want text, json or raw; %s", f.format, advice)
	}
	text := console.Text{Escape: terminal}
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

In a group, --from-beginning, --last and --since apply only to partitions without a committed offset, and --until-end
to those of this member. A partition that is added later is read from its first record.
Only committed records are printed. A partition ends before a transaction that stays open, with a warning.
On a terminal, line breaks and control characters in records are escaped. In a pipe or a file, they are not.
--since and --until choose a range of offsets, so a record whose timestamp is out of order goes with its neighbors.
A group commits its starting offsets even if it prints nothing.
In JSON, bytes that are not UTF-8 are in keyBase64 and valueBase64.

Exit codes: 0 ended by a limit, a signal or a closed pipe; 1 the topic, the connection or a record has failed, or fewer
records than --min-messages have come; 2 wrong usage; 3 records were skipped, because they were deleted unread, or
because --until-end stopped early: at an open transaction, a signal or --timeout-ms.`

const consumeExamples = `Print new records until Ctrl-C, or all records, or recent ones:
  kaas consume --topic greetings
  kaas consume --topic greetings --until-end
  kaas consume --topic greetings --last 5 --until-end
  kaas consume --topic greetings --since 15m --until-end
  kaas consume --topic greetings --since 2h --until 1h

Look up a key: all of its records with their partitions, or its last one in each partition:
  kaas consume --topic people --key ada --until-end --property print.partition=true
  kaas consume --topic people --key ada --until-end --last 1

Print keys, or all fields:
  kaas consume --topic people --from-beginning --property print.key=true
  kaas consume --topic people --from-beginning -o json

Save one value, byte for byte:
  kaas consume --topic orders --partition 0 --offset 42 --max-messages 1 -o raw > order.avro

Read in a consumer group, or in a share group:
  kaas consume --topic greetings --group readers --from-beginning
  kaas consume --topic jobs --share-group workers

In a Kubernetes pod:
  kubectl exec kaas-0 -- /kaas consume --topic greetings --until-end

Fail unless a record comes within ten seconds:
  kaas consume --topic greetings --from-beginning --max-messages 1 --min-messages 1 --timeout-ms 10000`
