package topicdir

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	configName    = ".config.json"
	configVersion = 1
	configLimit   = 1 << 20
)

// configFile is the content of .config.json.
type configFile struct {
	Version int `json:"version"`
	// Config has Kafka's dotted names; what is not in it has its default.
	Config map[string]string `json:"config"`
}

// WriteConfig stores the configurations set on a topic, by Kafka's dotted names, in place of all
// earlier ones.
//
// The file is replaced by a rename. The caller, which owns the metadata, must be the only writer.
// If a predecessor writes late, the caller's next comparison repairs the file.
func WriteConfig(v *storage.Volume, t Topic, config map[string]string) error {
	if config == nil {
		config = map[string]string{}
	}
	data, err := json.Marshal(configFile{Version: configVersion, Config: config})
	if err != nil {
		return fmt.Errorf("encode configuration of topic %s: %w", t.Name, err)
	}
	dir, err := v.OpenDir(t.path())
	if err != nil {
		return fmt.Errorf("write configuration of topic %s: %w", t.Name, err)
	}
	defer func() { _ = dir.Close() }()
	if err := vfs.WriteFileAtomic(dir, configName, append(jsonsum.Add(data), '\n')); err != nil {
		return fmt.Errorf("write configuration of topic %s: %w", t.Name, err)
	}
	// A writer that was killed has left its temporary file, and its successor repeats the write.
	entries, _ := dir.List()
	for _, entry := range entries {
		if isTemporaryConfig(entry.Name) {
			_ = dir.Remove(entry.Name) // or the next write does
		}
	}
	return nil
}

func isTemporaryConfig(name string) bool {
	return strings.HasPrefix(name, "."+configName+".") && strings.HasSuffix(name, ".tmp")
}

// ReadConfig returns the configurations set on a topic. The error wraps fs.ErrNotExist when none
// were ever written, storage.ErrFutureVersion, or a *storage.CorruptionError.
func ReadConfig(v *storage.Volume, t Topic) (map[string]string, error) {
	dir, err := v.OpenDir(t.path())
	if err != nil {
		return nil, fmt.Errorf("read configuration of topic %s: %w", t.Name, err)
	}
	defer func() { _ = dir.Close() }()
	data, err := vfs.ReadFile(dir, configName, configLimit)
	if err != nil {
		return nil, fmt.Errorf("read configuration of topic %s: %w", t.Name, err)
	}
	config, err := parseConfig(dir.Path(), data)
	if err != nil {
		return nil, fmt.Errorf("read configuration of topic %s: %w", t.Name, err)
	}
	return config, nil
}

func parseConfig(path string, data []byte) (map[string]string, error) {
	var file configFile
	if err := cmp.Or(jsonsum.Check(data), json.Unmarshal(data, &file)); err != nil {
		return nil, &storage.CorruptionError{Dir: path, File: configName, Offset: -1, Cause: err.Error()}
	}
	if file.Version > configVersion {
		return nil, fmt.Errorf("%s/%s has version %d, this software knows up to %d: %w",
			path, configName, file.Version, configVersion, storage.ErrFutureVersion)
	}
	if file.Version < 1 {
		return nil, &storage.CorruptionError{Dir: path, File: configName, Offset: -1, Cause: "no version"}
	}
	if file.Config == nil {
		file.Config = map[string]string{}
	}
	return file.Config, nil
}
