package storagecheck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// snapshotLinks is the number of links to one segment that the most snapshots make, with one that
// replaces another.
const snapshotLinks = 33

// links only warns: a volume without hard links is safe for logs.
func (t *taker) links(ctx context.Context, s *step) error {
	const name = "segment"
	// The holder writes it, because a system may refuse to link another user's file.
	if _, err := t.holder.do(ctx, request{Op: opWrite, Name: name, Count: fileSize}); err != nil {
		return err
	}
	if err := linkAndMove(t.dir, name); err != nil {
		s.Warning, s.Detail = true, err.Error()
		t.report.advise("Snapshots and clones will fail on this volume: they need hard links, and renames between directories.")
		return nil //nolint:nilerr // a warning, because brokers run without links
	}
	return t.linkCost(ctx, s)
}

// linkCost names the value of kaas.storage.links for this volume.
func (t *taker) linkCost(ctx context.Context, s *step) error {
	usage, err := t.side.disk.Usage()
	cost := LinksFree
	if err == nil && !t.side.info.Description.Mount.Local() {
		cost, err = MeasureLinks(ctx, t.side.disk, t.dir, usage.Free/4)
	}
	if err != nil {
		cost, s.Detail = LinksUnclear, "their cost cannot be measured: "+err.Error()
	}
	switch t.report.Links = cost; cost {
	case LinksCharged:
		t.report.advise("This volume's quota counts each hard link as a copy: set kaas.storage.links=charged. " +
			"Snapshots then need a quota of 2.5 times the data.")
	case LinksUnclear:
		t.report.advise("It is unclear whether this volume's quota counts hard links: leave kaas.storage.links=auto, " +
			"or repeat the check while nothing else writes.")
	default:
		s.Detail = "they take no space: kaas.storage.links=free"
	}
	return nil
}

func linkAndMove(dir vfs.Dir, name string) error {
	const temporary, published = "attempt", "snapshot"
	if _, err := dir.List(); err != nil { // past a cache that lacks the name
		return err
	}
	if err := dir.Mkdir(temporary); err != nil {
		return err
	}
	defer removeTree(dir, temporary)
	links, err := dir.OpenDir(temporary)
	if err != nil {
		return err
	}
	defer links.Close()
	for i := range snapshotLinks {
		if err := vfs.Link(dir, name, links, strconv.Itoa(i)); err != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("link %d of %d: %w", i+1, snapshotLinks, err)
		}
	}
	if err := errors.Join(links.Sync(), dir.Remove(name), vfs.Move(links, "0", dir, published)); err != nil {
		return err
	}
	data, err := vfs.ReadFile(dir, published, 2*fileSize)
	if err == nil && len(data) != fileSize {
		return fmt.Errorf("a link has %d of the file's %d bytes", len(data), fileSize)
	}
	return err
}
