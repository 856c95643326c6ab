// Package offsetfile reads a group's saved offsets: the JSON of `kaas groups describe`, or the CSV
// of `kafka-consumer-groups.sh --reset-offsets --export`.
package offsetfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

// MaxBytes is enough for the JSON of 100,000 partitions.
const MaxBytes = 64 << 20

const formats = "want the output of kaas groups describe -o json, or CSV with [GROUP,]TOPIC,PARTITION,OFFSET"

var topicName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w.-]{1,249}$`) })

// Group is what a file says about one group.
type Group struct {
	// Offsets are by topic and partition. -1 means that the partition had no committed offset.
	Offsets map[string]map[int32]int64
	Share   bool
	// Others are the names of the file's other groups, in order.
	Others []string
}

// Parse checks a whole file, and returns the offsets of one group. CSV without a column for the
// group fits any group.
func Parse(data []byte, group string) (*Group, error) {
	text, err := userfile.Text(data)
	if err != nil {
		return nil, fmt.Errorf("%w; %s", err, formats)
	}
	text = strings.TrimSuffix(text, "\x1a") // the copy command of Windows appends Ctrl-Z
	all := groups{}
	if start := strings.TrimSpace(text); strings.HasPrefix(start, "{") || strings.HasPrefix(start, "[") {
		err = all.readJSON(text, group)
	} else {
		err = all.readCSV(text, group)
	}
	switch {
	case err != nil:
		return nil, err
	case len(all) == 0:
		return nil, errors.New("the file has no offsets; " + formats)
	case all[group] == nil:
		return nil, fmt.Errorf("the file has no offsets of group %s, only of %.200s", group, strings.Join(slices.Sorted(maps.Keys(all)), ", "))
	}
	all[group].Others = slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return name == group })
	return all[group], nil
}

type groups map[string]*Group

func (all groups) add(group, topic string, partition, offset int64) error {
	switch {
	case !topicName().MatchString(topic):
		return fmt.Errorf("%.80q is not a topic name", topic)
	case partition < 0 || partition > math.MaxInt32:
		return fmt.Errorf("partition %d is out of range", partition)
	case offset < -1:
		return fmt.Errorf("offset %d is negative", offset)
	case all[group] == nil:
		all[group] = &Group{Offsets: map[string]map[int32]int64{}}
	}
	offsets := all[group].Offsets
	if offsets[topic] == nil {
		offsets[topic] = map[int32]int64{}
	}
	if earlier, found := offsets[topic][int32(partition)]; found && earlier != offset {
		return fmt.Errorf("%s-%d has two offsets, %d and %d", topic, partition, earlier, offset)
	}
	offsets[topic][int32(partition)] = offset
	return nil
}

func (all groups) readJSON(text, wanted string) error {
	var file struct {
		Groups []struct {
			Name, Type, Error string
			Partitions        []struct {
				Topic                      string
				Partition, CommittedOffset *int64 // a missing number must not mean 0
			}
		}
	}
	if err := json.Unmarshal([]byte(text), &file); err != nil {
		return locate(text, err)
	}
	for _, g := range file.Groups {
		if g.Name == wanted && g.Error != "" {
			return fmt.Errorf("the file has an error in place of the group's offsets: %.200s", g.Error)
		}
		for i, p := range g.Partitions {
			err := errors.New("partition or committedOffset is missing")
			if p.Partition != nil && p.CommittedOffset != nil {
				err = all.add(g.Name, p.Topic, *p.Partition, *p.CommittedOffset)
			}
			if err != nil {
				return fmt.Errorf("entry %d of group %.200s: %w", i+1, g.Name, err)
			}
			all[g.Name].Share = g.Type == "share"
		}
	}
	return nil
}

// locate adds the line number to an error of the JSON decoder.
func locate(text string, err error) error {
	var at int64
	if syntax, is := errors.AsType[*json.SyntaxError](err); is {
		at = syntax.Offset
	} else if wrong, is := errors.AsType[*json.UnmarshalTypeError](err); is {
		at, err = wrong.Offset, fmt.Errorf("unexpected %.80s", wrong.Value)
	}
	return fmt.Errorf("line %d: %w; %s", 1+strings.Count(text[:min(int(at), len(text))], "\n"), err, formats)
}
