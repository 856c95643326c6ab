package storage

import (
	"errors"
	"io/fs"
	"path"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// indexJournal reads a journal of the JournalDir in root, unless it was lost with that directory.
func indexJournal(opened *journal.Fenced, root, name string) (*journal.Index, error) {
	switch lost, err := opened.Lost(); {
	case err != nil:
		return nil, err
	case lost:
		return nil, lostJournal(root, name)
	}
	return opened.Index()
}

func lostJournal(root, name string) error {
	return &CorruptionError{Dir: root, File: JournalDir, Offset: -1, Cause: "journal " + name + " is missing, and may have held acknowledged records"}
}

// peekJournal reads a journal without fencing it.
func peekJournal(parent vfs.Dir, name string, use func(*journal.Index) error) error {
	opened, err := journal.Peek(parent, name)
	if err != nil {
		return err
	}
	defer opened.Close()
	index, err := indexJournal(opened, ".", name)
	if err != nil {
		return err
	}
	defer index.Close()
	return use(index)
}

// read is withIndex if the journal is to be fenced.
func (f *foreignJournals) read(name string, fence bool, use func(*journal.Index) error) error {
	if fence {
		return f.withIndex(name, use)
	}
	parent, err := f.volume.OpenDir(f.parentPath())
	if err != nil {
		return f.explainMissing(name, err)
	}
	defer parent.Close()
	return f.readError(name, peekJournal(parent, name, use))
}

// saveInvalid reports the parts of a journal that cannot be read, and copies them beside it: the
// sweeper removes the journal. Each part is reported once, by the process that saves it.
//
// Four questions: as for filePart.save.
func (f *foreignJournals) saveInvalid(name string, index *journal.Index) {
	for _, invalid := range index.Invalid() {
		saved := savedName(name+"."+invalid.File, max(invalid.Position, 0))
		parent, err := f.volume.OpenDir(f.parentPath())
		if err == nil {
			_, missing := parent.Stat(saved)
			if missing != nil {
				err = f.volume.writeSaved(parent, saved, invalid.Data)
			}
			if _ = parent.Close(); missing == nil {
				continue
			}
		}
		level, message := zerolog.WarnLevel, "dropped the end of a journal: a write that a crash cut short, or damage that looks like one"
		if invalid.Damaged {
			level, message = zerolog.ErrorLevel, "journal is damaged: partitions that may have lost records stay offline until they are repaired"
		}
		fields := map[string]any{}
		if len(invalid.Data) > 0 && err == nil {
			fields["saved_as"] = path.Join(f.parentPath(), saved)
		}
		f.log.WithLevel(level).Fields(fields).Str("volume", f.volume.id).Str("journal", name).Str("file", invalid.File).Int64("position", invalid.Position).
			AnErr("not_saved", err).Msg(message)
	}
}

// listJournals names the finished journals.
func (p journalPlace) listJournals() (names []string, err error) {
	parent, err := p.volume.OpenDir(p.parentPath())
	if err != nil {
		return nil, p.volume.unlessMissing(p.parentPath(), err)
	}
	defer parent.Close()
	all, err := journal.List(parent)
	for _, j := range all {
		if !j.Unfinished {
			names = append(names, j.Name)
		}
	}
	return names, err
}

// partitionsBelow finds the directories with a manifest, by their paths from the place's root.
func (p journalPlace) partitionsBelow(at string) (paths []string, err error) {
	dir, err := p.volume.OpenDir(path.Join(p.root, at))
	if err != nil {
		return nil, nilIfForeign(err)
	}
	entries, err := dir.List()
	if _ = dir.Close(); err != nil {
		return nil, nilIfForeign(err)
	}
	for _, entry := range entries {
		if _, is := parseManifest(entry.Name); is {
			return []string{at}, nil
		}
	}
	for _, entry := range entries {
		if !entry.IsDir || entry.Name == JournalDir || entry.Name == ".snapshot" || entry.Name == ".zfs" {
			continue
		}
		below, err := p.partitionsBelow(path.Join(at, entry.Name))
		if err != nil {
			return nil, err
		}
		paths = append(paths, below...)
	}
	return paths, nil
}

// nilIfForeign passes over directories that have gone, and those such as lost+found.
func nilIfForeign(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return nilIfGone(err)
}
