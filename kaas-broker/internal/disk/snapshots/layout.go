package snapshots

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/filemodes"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

const (
	// DirName is the directory in the root of a volume that holds its snapshots.
	DirName = filemodes.SnapshotsDir
	// ClusterPath is the directory in a snapshot that holds the files of the cluster directory.
	ClusterPath = config.ClusterName
	// CoordinatorTopic is the Topic of a coordinator partition.
	CoordinatorTopic = declare.CoordinatorTopic
	// MaxCount is the most snapshots that a cluster keeps. File systems limit the links to a file,
	// GlusterFS to 100.
	MaxCount = 32

	inventoryName = "inventory.json"
	attemptPrefix = ".attempt."
	removedPrefix = ".removed."
)

var (
	// ErrNotFound means that there is no snapshot of a name.
	ErrNotFound = errors.New("no such snapshot")
	// ErrExists means that a snapshot has the name already.
	ErrExists = errors.New("a snapshot of this name exists")
)

var namePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$`) })

// CheckName returns an error unless a snapshot can have this name.
func CheckName(name string) error {
	if !namePattern().MatchString(name) {
		return fmt.Errorf("invalid snapshot name %.80q: use 1 to 64 letters, digits, dots, underscores and dashes, "+
			"and do not begin with a dot or a dash", name)
	}
	return nil
}

// NewID returns a random id for an attempt, which the snapshot keeps.
func NewID() string { return rand.Text() }

// Path returns the directory of a snapshot on the volume at volumePath.
func Path(volumePath, name string) string { return filepath.Join(volumePath, DirName, name) }

// IsCoordinator reports whether p is a coordinator partition.
func (p Partition) IsCoordinator() bool { return p.TopicID == uuid.Nil }

// String returns the partition's name, such as orders-3.
func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// path is relative to the snapshot's directory, which escaping keeps it from leaving. It is the same in
// every snapshot, also after a failover: backup tools recognize an unchanged file by its path.
func (p Partition) path() string {
	if p.IsCoordinator() {
		return path.Join(ClusterPath, CoordinatorTopic, strconv.Itoa(int(p.Index)))
	}
	return path.Join(topicdir.EscapeInSnapshot(p.Topic), p.TopicID.String(), strconv.Itoa(int(p.Index)))
}

// leadershipPath is where one leadership puts its files, so that a replaced one does no harm.
func (p Partition) leadershipPath() string {
	return fmt.Sprintf("%s.epoch-%d", p.path(), int32(p.Epoch))
}
