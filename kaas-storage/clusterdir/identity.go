package clusterdir

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// IdentityName is the file that identifies a cluster directory. Its claims alone look like those of
// a partition.
const IdentityName = "cluster.json"

const (
	identityVersion = 1
	identityLimit   = 64 << 10
	// moveVersion is the version of a file with a State, so that earlier software refuses it too.
	moveVersion = 2
	// levelVersion is the version of a file above BaseLevel, with or without a State. Releases
	// without format levels refuse it; later ones compare Format.Ceiling.
	levelVersion = 3
)

// States of a directory that no broker may use; see Move and Dir.SnapshotFiles.
const (
	stateSnapshot = "snapshot"
	stateIncoming = "incoming"
	stateMoved    = "moved"
)

// How long an empty file is assumed to be still in creation. After that, it counts as the leftover
// of a crash.
const (
	identityTimeout = 2 * time.Second
	identityBackoff = 50 * time.Millisecond
)

const identityAdvice = "restore it from a backup, or stop all brokers and run kaas repair-volumes --rebuild-cluster-dir"

// identity is the content of cluster.json.
type identity struct {
	Version   int    `json:"version"`
	ClusterID string `json:"clusterId"`
	State     string `json:"state,omitempty"`
	Move      string `json:"move,omitempty"`  // the id of the last move to or from here
	Format    Format `json:"format,omitzero"` // zero: BaseLevel
}

func (i identity) active() bool { return i.Version != 0 && i.State == "" }

func (i identity) format() Format { return cmp.Or(i.Format, FormatAt(BaseLevel)) }

// encode writes the lowest version that can hold the content.
func (i identity) encode() ([]byte, error) {
	switch {
	case i.Format.Ceiling > BaseLevel:
		i.Version = levelVersion
	case i.State != "":
		i.Version = moveVersion
	default:
		i.Version = identityVersion
	}
	data, err := json.Marshal(i)
	if err != nil {
		return nil, fmt.Errorf("encode the cluster id: %w", err)
	}
	return append(jsonsum.Add(data), '\n'), nil
}

// clusterIdentity returns the directory's cluster id and makes one (o.ClusterID, if not empty)
// when there is none.
//
// The exclusive creation of the file decides which process makes the id. Every process returns what
// the file says afterwards, so a creator that was overtaken adopts the other's id. An unfinished
// file, which only a crash during the very first start leaves, is replaced after identityTimeout.
func clusterIdentity(ctx context.Context, root vfs.Dir, o Options) (string, error) {
	create, replace := createIdentity, replaceIdentity
	if o.MustExist || o.Restore {
		create, replace = refuseIdentity, refuseIdentity
	}
	id, err := readIdentity(root, o)
	if errors.Is(err, fs.ErrNotExist) {
		id, err = beginIdentity(root, o, create)
	}
	for waited := time.Duration(0); errors.Is(err, errUnfinished) && waited < identityTimeout; waited += identityBackoff {
		if retry.Sleep(ctx, identityBackoff) != nil {
			return "", ctx.Err()
		}
		id, err = readIdentity(root, o)
	}
	if errors.Is(err, errUnfinished) {
		id, err = beginIdentity(root, o, replace)
	}
	if err != nil {
		return "", err
	}
	if o.ClusterID != "" && o.ClusterID != id {
		return "", fmt.Errorf("%w: it is %s, not %s", ErrForeignCluster, id, o.ClusterID)
	}
	// Another process may have created the file, and not synced its name yet.
	if err := root.Sync(); err != nil {
		return "", fmt.Errorf("sync the cluster id: %w", err)
	}
	return id, nil
}

// errUnfinished means that the identity file was created, but is not filled yet.
var errUnfinished = errors.New("cluster id is not written yet")

// readIdentity returns the cluster id of a directory that the caller of Open may use.
func readIdentity(root vfs.Dir, o Options) (string, error) {
	content, err := usableIdentity(root, o.Restore)
	return content.ClusterID, cmp.Or(err, content.format().checkSupported(o.maxLevel()))
}

func usableIdentity(root vfs.Dir, restore bool) (identity, error) {
	content, err := loadIdentity(root)
	switch {
	case err != nil:
		return identity{}, err
	case content.State == stateIncoming:
		return identity{}, fmt.Errorf("%w here only in part", ErrMoved)
	case content.State == stateMoved:
		return identity{}, ErrMoved
	case content.State == stateSnapshot && !restore:
		return identity{}, ErrSnapshot
	}
	return content, nil
}

func loadIdentity(root vfs.Dir) (identity, error) {
	data, err := vfs.ReadFile(root, IdentityName, identityLimit)
	if err != nil {
		return identity{}, fmt.Errorf("read %s: %w", IdentityName, err)
	}
	// An operator may have written it, as earlier releases advised.
	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	if !bytes.HasSuffix(data, []byte("\n")) && !json.Valid(data) {
		return identity{}, errUnfinished
	}
	return parseIdentity(data)
}

func parseIdentity(data []byte) (identity, error) {
	var content identity
	if err := cmp.Or(jsonsum.Check(data), json.Unmarshal(data, &content)); err != nil {
		return identity{}, fmt.Errorf("%w: %s: %w; %s", ErrFormat, IdentityName, err, identityAdvice)
	}
	inactive := content.State == stateIncoming || content.State == stateMoved || content.State == stateSnapshot
	known := (content.Version == moveVersion && inactive) || (content.Version == levelVersion && (inactive || content.State == ""))
	if content.Version > identityVersion && !known {
		return identity{}, fmt.Errorf("%s has format version %d, this software knows up to %d: %w",
			IdentityName, content.Version, levelVersion, storage.ErrFutureVersion)
	}
	format := content.format()
	if err := format.checkSupported(latestLevel); err != nil {
		return identity{}, err
	}
	if !format.valid() || (format.Ceiling > BaseLevel) != (content.Version == levelVersion) {
		return identity{}, fmt.Errorf("%w: %s has version %d and format %+v; %s", ErrFormat, IdentityName, content.Version, format, identityAdvice)
	}
	if content.Version < 1 || !ValidClusterID(content.ClusterID) {
		return identity{}, fmt.Errorf("%w: %s has version %d and cluster id %q; %s",
			ErrFormat, IdentityName, content.Version, content.ClusterID, identityAdvice)
	}
	return content, nil
}

func createIdentity(root vfs.Dir, o Options) (string, error) {
	data, err := newIdentity(o)
	if err != nil {
		return "", err
	}
	if err := markIntact(root); err != nil {
		return "", fmt.Errorf("create the counters: %w", err)
	}
	err = writeNew(root, IdentityName, data)
	if errors.Is(err, fs.ErrExist) {
		return readIdentity(root, o)
	}
	if err == nil {
		err = root.Sync()
	}
	if err != nil {
		return "", fmt.Errorf("write %s: %w", IdentityName, err)
	}
	return readIdentity(root, o)
}

// writeNew creates a file exclusively and syncs it.
func writeNew(root vfs.Dir, name string, data []byte) error {
	file, err := root.Create(name)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(data, 0)
	if err == nil {
		err = file.Sync()
	}
	return cmp.Or(err, file.Close())
}

// beginIdentity creates the id only in an unused directory: the epoch floor and all files are
// created after the id. In a used one the file was lost or damaged, and a new id would separate the
// directory from its data.
func beginIdentity(root vfs.Dir, o Options, begin func(vfs.Dir, Options) (string, error)) (string, error) {
	entries, err := root.List()
	if err != nil {
		return "", fmt.Errorf("list the cluster directory: %w", err)
	}
	if !slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == floorName || epochFile.MatchString(e.Name) }) {
		return begin(root, o)
	}
	id, err := readIdentity(root, o) // another process may have finished it in between
	if errors.Is(err, errUnfinished) || errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w: %s is missing or cut off; %s", ErrFormat, IdentityName, identityAdvice)
	}
	return id, err
}

func replaceIdentity(root vfs.Dir, o Options) (string, error) {
	data, err := newIdentity(o)
	if err != nil {
		return "", err
	}
	if err := vfs.WriteFileAtomic(root, IdentityName, data); err != nil {
		return "", fmt.Errorf("replace unfinished %s: %w", IdentityName, err)
	}
	return readIdentity(root, o)
}

// RebuildIdentity writes a missing or damaged cluster.json again, for a cluster whose brokers are
// stopped, and reports whether it did. The format level is MaxLevel, because the volumes may need
// it. Unlike in a new directory, lost counters resume above their earlier values.
//
// The file appears by a rename, and a readable one is kept, so the call can be repeated. clusterID
// must be the id that the volumes have.
func RebuildIdentity(root vfs.Dir, clusterID string) (rebuilt bool, err error) {
	_, err = loadIdentity(root)
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errUnfinished) && !errors.Is(err, ErrFormat) {
		return false, err
	}
	if clusterID == "" { // replaceIdentity would choose a random one
		return false, fmt.Errorf("%w: the cluster id is empty", ErrFormat)
	}
	_, err = replaceIdentity(root, Options{ClusterID: clusterID, Level: MaxLevel()})
	return err == nil, err
}

func refuseIdentity(vfs.Dir, Options) (string, error) { return "", ErrMissing }

func newIdentity(o Options) ([]byte, error) {
	wanted := o.ClusterID
	if wanted == "" {
		var err error
		if wanted, err = newClusterID(); err != nil {
			return nil, err
		}
	} else if !ValidClusterID(wanted) {
		return nil, fmt.Errorf("%w: %q is no cluster id", ErrFormat, wanted)
	}
	content := identity{ClusterID: wanted}
	if o.Level > o.maxLevel() {
		return nil, fmt.Errorf("%w: format level %d is not supported", ErrFormat, o.Level)
	} else if o.Level > BaseLevel {
		content.Format = FormatAt(o.Level)
	}
	return content.encode()
}

// newClusterID makes an id that does not begin with a dash, because tools would take it for a flag
// (Kafka's Uuid.randomUuid).
func newClusterID() (string, error) {
	for {
		random, err := uuid.NewRandom()
		if err != nil {
			return "", fmt.Errorf("make a cluster id: %w", err)
		}
		if id := base64.RawURLEncoding.EncodeToString(random[:]); !strings.HasPrefix(id, "-") {
			return id, nil
		}
	}
}

const maxClusterIDLength = 128

// ValidClusterID accepts 1 to 128 letters, digits, '-', '_' and '.'. Kafka does not require a UUID
// either.
func ValidClusterID(id string) bool {
	if id == "" || len(id) > maxClusterIDLength {
		return false
	}
	for _, c := range []byte(id) {
		alphanumeric := (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
		if !alphanumeric && c != '-' && c != '_' && c != '.' {
			return false
		}
	}
	return true
}
