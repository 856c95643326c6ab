package topicdir

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"strconv"
	"strings"

	"github.com/google/uuid"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Topic identifies a topic by its name and id.
type Topic struct {
	Name string
	// ID distinguishes this topic from earlier and later ones of the same name.
	ID uuid.UUID
	// Partitions is the number of partitions, numbered from 0.
	Partitions int32
}

func (t Topic) parent() string { return Escape(t.Name) }

func (t Topic) path() string { return t.parent() + "/" + t.ID.String() }

// PartitionPath is the path on its volume of the directory that OpenPartition opens.
func PartitionPath(t Topic, partition int32, copyOf storage.Epoch) string {
	return t.path() + "/" + Copy{partition, copyOf}.name()
}

// OpenPartition opens the directory of a partition. It never makes one: a directory that is missing
// was lost. copyOf is 0 for the directory that the partition was made in, and the epoch of the
// leader that moved it for a later one; see MakeCopy.
func OpenPartition(v *storage.Volume, t Topic, partition int32, copyOf storage.Epoch) (vfs.Dir, error) {
	dir, err := v.OpenDir(PartitionPath(t, partition, copyOf))
	if err != nil {
		return nil, fmt.Errorf("open partition %s-%d: %w", t.Name, partition, err)
	}
	return dir, nil
}

// Find returns the directory of any topic on the volume, as its path there; empty if there is none.
func Find(v *storage.Volume) (string, error) {
	names, err := directories(v, ".")
	if err != nil {
		return "", err
	}
	for _, name := range names {
		if _, ok := Unescape(name); !ok {
			continue // what lies beside the topics
		}
		ids, err := directories(v, name)
		if err != nil {
			return "", err
		}
		for _, id := range ids {
			if parsed, err := uuid.Parse(id); err == nil && parsed.String() == id {
				return name + "/" + id, nil
			}
		}
	}
	return "", nil
}

// directories lists those in a directory of the volume.
func directories(v *storage.Volume, path string) ([]string, error) {
	dir, err := v.OpenDir(path)
	if vfs.IsGone(err) || errors.Is(err, fs.ErrPermission) {
		return nil, nil // a directory that this process may not read is not its own
	}
	if err != nil {
		return nil, fmt.Errorf("look for topics: %w", err)
	}
	defer func() { _ = dir.Close() }()
	entries, err := dir.List()
	if err != nil {
		return nil, fmt.Errorf("look for topics: %w", err)
	}
	var names []string
	for _, entry := range entries {
		if entry.IsDir {
			names = append(names, entry.Name)
		}
	}
	return names, nil
}

func partitionName(partition int32) string { return strconv.FormatInt(int64(partition), 10) }

// parsePartition accepts exactly what partitionName writes.
func parsePartition(name string) (int32, bool) {
	n, err := strconv.ParseInt(name, 10, 32)
	if err != nil || n < 0 || n == math.MaxInt32 || partitionName(int32(n)) != name {
		return 0, false
	}
	return int32(n), true
}

// reservedPrefix begins the names of what lies beside the topics: the cluster directory, unless it
// has a volume of its own.
const reservedPrefix = "__cluster"

const hexDigits = "0123456789ABCDEF"

// Escape turns any text into a file name: different texts into different names, none of which
// begins with a dot or with "__cluster", or is one that file systems and servers keep for
// themselves. Kafka's topic names stay as they are, except that a leading dot, and the first
// underscore of "__cluster…", become %2E and %5F; so the longest, of 249 characters, fits into the
// 255 of a file name.
func Escape(name string) string {
	if name == "" {
		return "%"
	}
	var out strings.Builder
	for i := range len(name) {
		c := name[i]
		first := i == 0 && (c == '.' || strings.HasPrefix(name, reservedPrefix))
		if plainByte(c) && !first {
			out.WriteByte(c)
			continue
		}
		out.WriteByte('%')
		out.WriteByte(hexDigits[c>>4])
		out.WriteByte(hexDigits[c&15])
	}
	return out.String()
}

func plainByte(c byte) bool {
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-'
}

// Unescape is the inverse of Escape; false for names that Escape never gives.
func Unescape(file string) (string, bool) {
	if file == "%" {
		return "", true
	}
	var out strings.Builder
	for i := 0; i < len(file); i++ {
		if file[i] != '%' {
			out.WriteByte(file[i])
			continue
		}
		if i+2 >= len(file) {
			return "", false
		}
		c, err := strconv.ParseUint(file[i+1:i+3], 16, 8)
		if err != nil {
			return "", false
		}
		out.WriteByte(byte(c))
		i += 2
	}
	name := out.String()
	return name, Escape(name) == file
}

// List returns the topics that have a directory on a volume, without their numbers of partitions.
func List(v *storage.Volume) ([]Topic, error) {
	names, err := directories(v, ".")
	if err != nil {
		return nil, err
	}
	var topics []Topic
	for _, escaped := range names {
		name, isTopic := Unescape(escaped)
		if !isTopic {
			continue
		}
		ids, err := directories(v, escaped)
		if err != nil {
			return nil, err
		}
		for _, text := range ids {
			if id, err := uuid.Parse(text); err == nil && id.String() == text {
				topics = append(topics, Topic{Name: name, ID: id})
			}
		}
	}
	return topics, nil
}
