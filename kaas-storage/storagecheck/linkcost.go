package storagecheck

import (
	"context"
	"errors"
	"io/fs"
	"strconv"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// LinkCost says whether a hard link takes as much of a volume's free space as a copy does.
// JuiceFS's directory quotas count links in that way.
type LinkCost string

// The results of MeasureLinks.
const (
	LinksFree    LinkCost = "free"
	LinksCharged LinkCost = "charged"
	LinksUnclear LinkCost = "unclear"
)

const (
	probeLinks    = 32
	minProbeBytes = 16 << 10
	maxProbeBytes = 8 << 20
	// probeRounds makes it unlikely that other writers imitate the links.
	probeRounds = 2
	// quotaDelay is how late a quota may report a change.
	quotaDelay = 10 * time.Second
	quotaPoll  = 100 * time.Millisecond
)

// MeasureLinks makes and removes hard links in dir, and watches the free space of disk. It uses at
// most budget bytes. It takes 10 seconds if links are free, and at most 40.
func MeasureLinks(ctx context.Context, disk vfs.FS, dir vfs.Dir, budget int64) (LinkCost, error) {
	if err := context.Cause(ctx); err != nil {
		return LinksUnclear, err
	}
	const name, original = "link-probe", "original"
	size := min(budget/(probeLinks+1), maxProbeBytes)
	if size < minProbeBytes {
		return LinksUnclear, nil
	}
	if err := dir.Mkdir(name); err != nil && !errors.Is(err, fs.ErrExist) {
		return LinksUnclear, err
	}
	defer removeTree(dir, name)
	probe, err := dir.OpenDir(name)
	if err != nil {
		return LinksUnclear, err
	}
	defer probe.Close()
	if err := vfs.WriteFileAtomic(probe, original, make([]byte, size)); err != nil {
		return LinksUnclear, err
	}
	link := func(name string) error { return vfs.Link(probe, original, probe, name) }
	for round := range probeRounds {
		fell, err := changesFreeSpace(ctx, disk, link, -size)
		if err == nil && !fell && round == 0 {
			return LinksFree, nil
		} else if !fell {
			return LinksUnclear, err
		}
		if rose, err := changesFreeSpace(ctx, disk, probe.Remove, size); !rose {
			return LinksUnclear, err
		}
	}
	return LinksCharged, nil
}

// changesFreeSpace calls change for each link, and reports whether the free space follows by at
// least half of the expected bytes for each.
func changesFreeSpace(ctx context.Context, disk vfs.FS, change func(name string) error, expected int64) (bool, error) {
	before, err := disk.Usage()
	if err != nil {
		return false, err
	}
	for i := range probeLinks {
		// A file server answers a resent call with one of these errors.
		if err := change(strconv.Itoa(i)); err != nil && !errors.Is(err, fs.ErrExist) && !errors.Is(err, fs.ErrNotExist) {
			return false, err
		}
	}
	for deadline := time.Now().Add(quotaDelay); ; {
		after, err := disk.Usage()
		if err != nil {
			return false, err
		}
		if changed := (after.Free-before.Free)/expected >= probeLinks/2; changed || time.Now().After(deadline) {
			return changed, nil
		}
		if err := retry.Sleep(ctx, quotaPoll); err != nil {
			return false, err
		}
	}
}
