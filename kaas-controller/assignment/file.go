package assignment

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	files       = epochfile.Kind("assignment")
	policyFiles = epochfile.Kind("users")
	// formatVersion is the version that is written. Version 1 only lacks mirror topics.
	formatVersion = 2
	fileLimit     = 1 << 30

	rebuildAdvice = "the records are still there: stop all brokers, and run kaas repair-volumes --rebuild-assignment"
)

// head is the content of a file without the topics.
type head struct {
	Format int `json:"version"`
	Version
	Controller int32       `json:"controller"`
	Policy     Version     `json:"policy,omitzero"`
	Brokers    []Broker    `json:"brokers,omitempty"`
	Slots      []Partition `json:"slots,omitempty"`
	LogEnds    bool        `json:"logEnds"` // see IgnoresLogEnds
}

type content struct {
	head
	Topics []*Topic `json:"topics"`
}

// Read returns the newest assignment in a cluster directory. The error wraps fs.ErrNotExist when
// there is none yet, storage.ErrFutureVersion, or a *storage.CorruptionError.
func Read(dir vfs.Dir) (*Assignment, error) {
	name, data, err := files.ReadNewest(dir, fileLimit)
	if err != nil {
		return nil, err
	}
	return parse(dir.Path(), name, data)
}

// IgnoresLogEnds reports whether the newest assignment is from a release that ignores the brokers'
// stored log ends. Such a release may have shortened logs, as in a restore, and left those ends behind.
// It reports false if the file cannot be read.
func IgnoresLogEnds(dir vfs.Dir) bool {
	_, data, err := files.ReadNewest(dir, fileLimit)
	var h head
	return cmp.Or(err, jsonsum.Check(data), json.Unmarshal(data, &h)) == nil && h.Format > 0 && !h.LogEnds
}

// checkNewest fails if the newest assignment file is lost. An older one may still be there, without
// the topics that were created since. A controller writes its assignment before its policy, so a
// policy file proves an assignment of its epoch.
func checkNewest(dir vfs.Dir) error {
	proven, err := policyFiles.NewestEpoch(dir)
	if err != nil || proven < 0 {
		return err
	}
	found, err := files.NewestEpoch(dir)
	if err != nil || found >= proven {
		return err
	}
	return fmt.Errorf("%w; "+rebuildAdvice,
		&storage.CorruptionError{Dir: dir.Path(), File: files.Name(proven), Offset: -1, Cause: "the list of topics is missing"})
}

func parse(path, name string, data []byte) (*Assignment, error) {
	damaged := func(cause string) error {
		return fmt.Errorf("%w; "+rebuildAdvice,
			&storage.CorruptionError{Dir: path, File: name, Offset: -1, Cause: cause})
	}
	var c content
	if err := cmp.Or(jsonsum.Check(data), json.Unmarshal(data, &c)); err != nil {
		return nil, damaged(err.Error())
	}
	if c.Format > formatVersion {
		return nil, fmt.Errorf("%s/%s has version %d, this software knows up to %d: %w",
			path, name, c.Format, formatVersion, storage.ErrFutureVersion)
	}
	if c.Format < 1 {
		return nil, damaged("no version")
	}
	seen := make(map[uuid.UUID]bool, len(c.Topics))
	for _, t := range c.Topics {
		if t == nil || t.Name == "" || t.ID == uuid.Nil || seen[t.ID] {
			return nil, damaged("a topic lacks its name or id, or is listed twice")
		}
		seen[t.ID] = true
	}
	slices.SortFunc(c.Brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	return With(Assignment{
		Version: c.Version, Controller: c.Controller, Policy: c.Policy, Brokers: c.Brokers, Slots: c.Slots,
	}, c.Topics), nil
}

// Encode returns the content of the assignment's file.
func (a *Assignment) Encode() ([]byte, error) { return new(encoder).encode(a) }
