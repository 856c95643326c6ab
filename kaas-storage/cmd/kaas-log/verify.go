package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/printable"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const verifyHelp = `kaas-log verify DIR [flags]

Reads every log below DIR, a partition's directory or one that holds many (a
data directory), and checks the manifest's checksum, that the chain of files is
whole, the checksum of each batch, that offsets go on without a gap, leader
epochs, and that the indexes say what is there. It makes no claim and changes
nothing. In each journal below DIR it checks the entries and their batches.

Stop the broker first, or copy the directory: of a log that is led meanwhile,
files may vanish under the hands of this program, which it would report.

A log that ends in a torn batch behind its recovery point is sound: that batch
was never acknowledged, and the next owner leaves it out. So is a journal whose
last file ends in a torn entry. A whole batch with a wrong checksum is damage.
A partition that is bound to a journal is read together with it, as a takeover
does. "kaas repair-partition" repairs a damaged partition.

What an interrupted snapshot, clone, move or deletion has left is skipped.

Exit status: 0 all is sound, 1 something is damaged, 2 it could not be read.
`

// verdict holds the findings for one partition or journal.
type verdict struct {
	Path      string            `json:"path"`
	Sound     bool              `json:"sound"`
	Error     string            `json:"error,omitempty"`
	Findings  []storage.Finding `json:"findings,omitempty"`
	BoundTo   string            `json:"boundTo,omitempty"` // the journal of a partition
	IsJournal bool              `json:"isJournal,omitempty"`
}

func (v *verdict) add(f storage.Finding) {
	v.Findings = append(v.Findings, f)
	v.Sound = v.Sound && !f.Damage
}

func verify(args []string, s streams) error {
	set := newFlags("verify", verifyHelp, s)
	asJSON := set.Bool("json", false, "report as JSON")
	root, err := parse(set, args, "a directory")
	if err != nil {
		return err
	}
	disk, err := openReadOnly(root)
	if err != nil {
		return err
	}
	defer disk.Close()
	var verdicts []verdict
	examine := func(d *directory) { d.err = d.examine(disk, root) }
	report := func(d *directory) {
		if d.verdict != nil {
			verdicts = append(verdicts, *d.verdict)
		}
		switch {
		case *asJSON:
		case d.unfinished:
			fmt.Fprintln(s.out, "skipped ", printable.Text(filepath.Join(root, d.at)), "(unfinished work, which brokers discard)")
		case d.verdict != nil:
			d.verdict.print(s, d.err)
		}
	}
	if err := walk(examine, report); err != nil {
		return err
	}
	if len(verdicts) == 0 {
		return fmt.Errorf("no partition or journal is in %s", root)
	}
	return summary(verdicts, *asJSON, s)
}

func summary(verdicts []verdict, asJSON bool, s streams) error {
	var partitions, journals struct{ all, damaged int }
	for _, v := range verdicts {
		count := &partitions
		if v.IsJournal {
			count = &journals
		}
		if count.all++; !v.Sound {
			count.damaged++
		}
	}
	if asJSON {
		encoder := json.NewEncoder(printable.JSON(s.out))
		encoder.SetIndent("", "  ")
		if err := encoder.Encode(verdicts); err != nil {
			return err
		}
	} else {
		if journals.all > 0 {
			fmt.Fprintf(s.out, "%d journals, %d damaged\n", journals.all, journals.damaged)
		}
		fmt.Fprintf(s.out, "%d partitions, %d damaged\n", partitions.all, partitions.damaged)
	}
	if partitions.damaged+journals.damaged > 0 {
		return errBad
	}
	return nil
}

// print calls a log damaged only if it could be read, so that a read error does not prompt a
// repair.
func (v *verdict) print(s streams, unread error) {
	word := "sound   "
	if unread != nil {
		word = "NOT READ"
	} else if !v.Sound {
		word = "DAMAGED "
	}
	fmt.Fprintln(s.out, word, printable.Text(v.Path))
	if v.Error != "" {
		fmt.Fprintf(s.out, "          %s\n", printable.Text(v.Error))
	}
	if v.BoundTo != "" {
		fmt.Fprintf(s.out, "          %s\n", boundNote(v.BoundTo))
	}
	for _, f := range v.Findings {
		place := printable.Text(f.File)
		if f.Offset >= 0 {
			place += fmt.Sprint(" at byte ", f.Offset)
		}
		fmt.Fprintf(s.out, "          %s: %s\n", place, printable.Text(f.What))
	}
}

// verifyPartition returns an error only where the reading itself failed.
func verifyPartition(dir vfs.Dir, path string) (verdict, error) {
	v := verdict{Sound: true}
	inspection, err := logtool.Inspect(dir)
	if err == nil {
		v.BoundTo = inspection.Journal
		err = v.verifyLog(inspection, path)
	}
	if err == nil {
		return v, nil
	}
	v.Sound, v.Error = false, err.Error()
	corrupt := (*storage.CorruptionError)(nil)
	if errors.As(err, &corrupt) || errors.Is(err, storage.ErrNoManifest) || errors.Is(err, storage.ErrFutureVersion) {
		return v, nil
	}
	return v, err
}

func (v *verdict) verifyLog(inspection *logtool.Inspection, path string) error {
	if v.BoundTo == "" {
		return inspection.Verify(v.add)
	}
	journals, found := findJournals(path, v.BoundTo)
	if !found {
		v.add(storage.Finding{File: storage.JournalDir, Offset: -1, What: "journal " + v.BoundTo + " is missing", Damage: true})
		return inspection.Verify(v.add)
	}
	return withDir(journals, func(parent vfs.Dir) error {
		inspection.UseJournals(parent)
		return inspection.Verify(v.add)
	})
}
