package remoteowner

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The times are not settings, because an original and its copy must agree on them.
const (
	// interval is the time between two tokens, and between two checks.
	interval = 30 * time.Second
	// QuietPeriod is how long a store must get no token before its owner counts as stopped. A check
	// is valid for as long, so the old owner's writes end before those of an adopter begin.
	QuietPeriod = 3 * interval

	requestTimeout = 15 * time.Second
	keptTokens     = 5
	dirName        = "remote_owner"
)

var tokenName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^00\d{18}-[A-Z2-7]+$`) })

type token struct {
	number int64
	name   string
}

func formatNumber(number int64) string { return fmt.Sprintf("%020d", number) }

func newToken(number int64) token { return token{number, formatNumber(number) + "-" + rand.Text()} }

// tokens are in ascending order.
type tokens []token

// with appends a name, if it is that of a token.
func (ts tokens) with(name string) tokens {
	if !tokenName().MatchString(name) {
		return ts
	}
	digits, _, _ := strings.Cut(name, "-")
	number, _ := strconv.ParseInt(digits, 10, 64) // the pattern rules out an overflow
	return append(ts, token{number, name})
}

// highest is -1 without tokens.
func (ts tokens) highest() int64 {
	if len(ts) == 0 {
		return -1
	}
	return ts[len(ts)-1].number
}

// inUse tells a store in use, which has token 0 or two consecutive ones, from a wrong store that
// has received the tokens whose PUTs coincided with a change of the mount.
func (ts tokens) inUse() bool {
	previous := int64(-1)
	for _, t := range ts {
		if t.number == previous+1 {
			return true
		}
		previous = t.number
	}
	return false
}

func (ts tokens) below(number int64) tokens {
	return slices.DeleteFunc(slices.Clone(ts), func(t token) bool { return t.number >= number })
}

// Site is the two places that have a cluster's tokens.
type Site struct {
	Dir   *clusterdir.Dir
	Store remote.Store // nil without a URL
}

func (s Site) prefix() string { return s.Dir.ClusterID() + "/__cluster/" }

// inStore lists the store's tokens. It begins at the volume's lowest number if that suffices: a
// versioned bucket is slow to skip the delete markers of all earlier tokens.
func (s Site) inStore(ctx context.Context, onVolume tokens) (found tokens, _ error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var after string
	if len(onVolume) > 0 {
		after = s.prefix() + formatNumber(onVolume[0].number)
	}
	for object, err := range remote.All(ctx, s.Store, s.prefix(), after) {
		if err != nil {
			return nil, fmt.Errorf("list the owner tokens in remote storage: %w", err)
		}
		found = found.with(strings.TrimPrefix(object.Key, s.prefix()))
	}
	if !found.inUse() && after != "" {
		return s.inStore(ctx, nil)
	}
	return found, nil
}

func (s Site) onVolume(ctx context.Context) (tokens, error) {
	var found tokens
	err := vfs.BoundedCall{}.Run(ctx, func() error {
		// An NFS client may answer a lookup, but not a listing, from its cache of missing names.
		entries, err := s.Dir.Root().List()
		if err != nil || !slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == dirName }) {
			return err
		}
		return s.inDir(func(dir vfs.Dir) error {
			entries, err := dir.List()
			for _, entry := range entries {
				found = found.with(entry.Name)
			}
			return err
		})
	})
	if err != nil {
		return nil, fmt.Errorf("list %s in the cluster directory: %w", dirName, err)
	}
	return found, nil
}

// Paths lists the empty files of the volume's tokens, relative to the cluster directory. If a release
// has removed them all, it lists their directory with a final slash.
func (s Site) Paths(ctx context.Context) (paths []string, _ error) {
	used, err := EverUsed(s.Dir)
	if !used {
		return nil, err
	}
	found, err := s.onVolume(ctx)
	if len(found) == 0 {
		return []string{dirName + "/"}, err
	}
	for _, t := range found {
		paths = append(paths, dirName+"/"+t.name)
	}
	return paths, err
}

func (s Site) inDir(work func(vfs.Dir) error) error {
	dir, err := s.Dir.Root().OpenDir(dirName)
	if err != nil {
		return err
	}
	return errors.Join(work(dir), dir.Close())
}

// publish writes a token to the volume, and then to the store.
//
// A repeated call syncs the token again. A replaced controller fails its claim check, and a token
// that it has published earlier is on this volume too.
func (s Site) publish(ctx context.Context, t token, checkClaim func() error) error {
	err := vfs.BoundedCall{}.Run(ctx, func() error {
		if err := s.create(t); err != nil {
			return err
		}
		return checkClaim()
	})
	if err != nil {
		return fmt.Errorf("create an owner token in the cluster directory: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := s.Store.Put(ctx, s.prefix()+t.name, remote.Bytes(nil)); err != nil {
		return fmt.Errorf("write an owner token to remote storage: %w", err)
	}
	return nil
}

// create makes a file, because some backup tools leave out empty directories.
func (s Site) create(t token) error {
	root := s.Dir.Root()
	if err := root.Mkdir(dirName); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return s.inDir(func(dir vfs.Dir) error {
		file, err := dir.Create(t.name)
		if err == nil {
			err = file.Close()
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		return errors.Join(dir.Sync(), root.Sync())
	})
}

// remove takes tokens off the volume.
//
// It needs no fence, because a removal never makes a cluster the owner.
func (s Site) remove(ctx context.Context, old tokens) error {
	if len(old) == 0 {
		return nil
	}
	return vfs.BoundedCall{}.Run(ctx, func() error {
		return s.inDir(func(dir vfs.Dir) error {
			for _, t := range old {
				if err := dir.Remove(t.name); err != nil && !errors.Is(err, fs.ErrNotExist) {
					return fmt.Errorf("remove an owner token: %w", err)
				}
			}
			return dir.Sync()
		})
	})
}

func (s Site) deleteObject(ctx context.Context, key string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return s.Store.Delete(ctx, key)
}
