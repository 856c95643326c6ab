package metastore

import (
	"errors"
	"fmt"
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
	bytes int64
}

// grow counts more bytes, or refuses them.
func (t *configTotal) grow(more int64) error {
	if more <= 0 || t.store.options.MaxConfigBytes == nil {
		return nil
	}
	if limit := t.store.options.MaxConfigBytes(); t.bytes+more > limit {
		return fmt.Errorf("%w: the settings of all topics may take %d KiB; shorten some, or raise the brokers' memory limit", ErrConfigLimit, limit>>10)
	}
	t.bytes += more
	return nil
}
