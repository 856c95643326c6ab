package metastore

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// ErrConfigLimit refuses settings beyond Options.MaxConfigBytes.
var ErrConfigLimit = errors.New("short of memory")

// ConfigBytes is the size of a topic's overrides.
func ConfigBytes(config map[string]string) (bytes int64) {
	for key, value := range config {
		bytes += int64(len(key) + len(value))
	}
	return bytes
}

// configTotal counts the overrides of all topics during one change, because every broker must load them.
type configTotal struct {
	store *Store
	draft *assignment.Draft
	bytes int64
	known bool // most changes add no settings, and need no count
}

// grow counts more bytes, or refuses them. It must precede the change of the draft.
func (t *configTotal) grow(more int64) error {
	if more <= 0 || t.store.options.MaxConfigBytes == nil {
		return nil
	}
	if !t.known {
		for _, topic := range t.draft.Topics() {
			t.bytes += ConfigBytes(topic.Config)
		}
		t.known = true
	}
	if limit := t.store.options.MaxConfigBytes(); t.bytes+more > limit {
		return fmt.Errorf("%w: the settings of all topics may take %d KiB; shorten some, or raise the brokers' memory limit", ErrConfigLimit, limit>>10)
	}
	t.bytes += more
	return nil
}
