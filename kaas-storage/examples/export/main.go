// Export prints the committed records of one topic as JSON Lines, without a broker. It reads a
// snapshot, a restored backup or a data directory, and writes nothing there.
//
//	go run ./examples/export orders /mnt/kaas/.kaas-snapshots/monday >orders.jsonl
//
// A cluster with several volumes needs one directory for each. Keys and values that are not UTF-8
// become {"base64": "..."}. Timestamps are in milliseconds since 1970.
//
// If it cannot have every committed record, it exports the others and fails: a partition is
// missing, is being written, or has an open transaction. Only the cluster directory, __cluster,
// says how many partitions there are. If it cannot read that, it warns that the last ones may be
// missing.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"unicode/utf8"

	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var errIncomplete = errors.New("may lack committed records")

func main() {
	id := flag.String("id", "", "the topic's `ID`, as in its directory, if a deleted topic has the same name")
	if flag.Parse(); flag.NArg() < 2 {
		fmt.Fprintln(os.Stderr, "usage: export [-id ID] TOPIC DIR...")
		os.Exit(2)
	}
	if err := run(context.Background(), flag.Arg(0), *id, flag.Args()[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "export:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, name, id string, dirs []string, out, warnings io.Writer) error {
	var volumes []vfs.FS
	for _, dir := range dirs {
		volume, err := vfs.OSWith(dir, vfs.OSOptions{ReadOnly: true})
		if err != nil {
			return err
		}
		defer volume.Close()
		volumes = append(volumes, volume)
	}
	topic, err := findTopic(volumes, name, id)
	if err != nil {
		return err
	}
	if count := countPartitions(volumes, topic); count > 0 {
		topic.Partitions = max(topic.Partitions, count)
	} else {
		fmt.Fprintf(warnings, "found partitions up to %d; later partitions may be missing, because no readable __cluster lists the topic\n", topic.Partitions-1)
	}
	var missing error
	buffered := bufio.NewWriter(out)
	lines := json.NewEncoder(buffered)
	lines.SetEscapeHTML(false)
	for partition := int32(0); partition < topic.Partitions && err == nil; partition++ {
		if err = export(ctx, volumes, topic, partition, lines); errors.Is(err, fs.ErrNotExist) {
			missing, err = errors.Join(missing, fmt.Errorf("partition %d is missing; name the directory of each volume: %w", partition, err)), nil
		} else if errors.Is(err, errIncomplete) {
			missing, err = errors.Join(missing, fmt.Errorf("partition %d %w", partition, err)), nil
		}
	}
	return errors.Join(missing, err, buffered.Flush())
}

func findTopic(volumes []vfs.FS, name, id string) (topicdir.Topic, error) {
	topics, err := topicdir.Lookup(volumes, name)
	topics = slices.DeleteFunc(topics, func(t topicdir.Topic) bool { return id != "" && t.ID.String() != id })
	switch {
	case err != nil:
		return topicdir.Topic{}, err
	case len(topics) == 0:
		return topicdir.Topic{}, fmt.Errorf("topic %q was not found", name)
	case len(topics) > 1:
		return topicdir.Topic{}, fmt.Errorf("%d topics are named %q: choose one with -id, such as %s or %s", len(topics), name, topics[0].ID, topics[1].ID)
	}
	return topics[0], nil
}

func export(ctx context.Context, volumes []vfs.FS, topic topicdir.Topic, partition int32, lines *json.Encoder) error {
	reader, err := topicdir.OpenReader(volumes, topic, partition)
	if err != nil {
		return err
	}
	defer reader.Close()
	bounds, err := reader.Bounds()
	if err != nil {
		return err
	}
	for record, err := range reader.Read(ctx, bounds.Start) {
		if err != nil {
			return err
		}
		l := line{partition, record.Offset, record.Timestamp.UnixMilli(), jsonOf(record.Key), jsonOf(record.Value), nil}
		for _, h := range record.Headers {
			l.Headers = append(l.Headers, header{jsonOf([]byte(h.Key)), jsonOf(h.Value)})
		}
		if err := lines.Encode(l); err != nil {
			return err
		}
	}
	switch {
	case bounds.Tail:
		return fmt.Errorf("%w from offset %d on, because its writer has not closed it; export a snapshot", errIncomplete, bounds.End)
	case bounds.OpenTransaction:
		return fmt.Errorf("%w from offset %d on, because a transaction is open there; "+
			"export the result of kaas snapshots restore, which ends it", errIncomplete, bounds.End)
	}
	return nil
}

type line struct {
	Partition int32    `json:"partition"`
	Offset    int64    `json:"offset"`
	Timestamp int64    `json:"timestamp"`
	Key       any      `json:"key"`
	Value     any      `json:"value"`
	Headers   []header `json:"headers,omitempty"`
}

type header struct {
	Key   any `json:"key"`
	Value any `json:"value"`
}

// jsonOf loses no byte: a JSON string would replace those that are not UTF-8.
func jsonOf(b []byte) any {
	switch {
	case b == nil:
		return nil
	case utf8.Valid(b):
		return string(b)
	}
	return map[string][]byte{"base64": b}
}
