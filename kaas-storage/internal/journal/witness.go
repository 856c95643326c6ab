package journal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A witness tells a lost file from one that was removed on purpose, by the owner's trimming or by
// the sweeper of fenced journals. It is an empty directory beside the journal, whose name holds the
// numbers of the first and the last file with acknowledged entries:
//
//	<owner>.<random>                       the journal
//	<owner>.22222222<random><first><last>  its witness
//
// The witness is durably renamed or removed before one of those files is removed. So a missing file
// is lost if the witness still names it.
//
// The odd form of the name is for older releases, which know no witnesses but must also remove one
// before its journal's files. They take it for an empty, fenced journal, and the 22222222 makes it
// sort first in their sweep. That requires a valid name of a journal, whose random part has no
// digits but 2 to 7. So the numbers are written with the letters A to J for the digits 0 to 9.
var witnessPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^([A-Za-z0-9-]{1,64}\.)22222222([A-Z2-7]{26,36})([A-J]{10})([A-J]{10})$`)
})

// maxWitnessed bounds the result of witness.files, because a damaged name can have any numbers.
const maxWitnessed = 1 << 16

// witness says that the files from first to last exist.
type witness struct {
	journal     string
	first, last int64
}

// emptyWitness is the witness of a journal without files. The first file has the number 1.
func emptyWitness(journal string) witness { return witness{journal: journal, first: 1, last: 0} }

func (w witness) String() string {
	numbers := shift(fmt.Sprintf("%010d%010d", w.first, w.last), 'A'-'0')
	return strings.Replace(w.journal, ".", ".22222222", 1) + numbers
}

func parseWitness(name string) (w witness, is bool) {
	parts := witnessPattern().FindStringSubmatch(name)
	if parts == nil {
		return w, false
	}
	w.journal = parts[1] + parts[2]
	w.first, _ = strconv.ParseInt(shift(parts[3], '0'-'A'), 10, 64)
	w.last, _ = strconv.ParseInt(shift(parts[4], '0'-'A'), 10, 64)
	return w, true
}

func shift(text string, by rune) string {
	return strings.Map(func(r rune) rune { return r + by }, text)
}

// NameOf returns the name of the journal that a directory in Dir is, or is the witness of.
func NameOf(directory string) string {
	if w, is := parseWitness(directory); is {
		return w.journal
	}
	return directory
}

func (w witness) files() (names []string) {
	for number := w.first; number <= w.last && len(names) < maxWitnessed; number++ {
		names = append(names, fileName(number))
	}
	return names
}

// findWitness looks up the witness of a journal in a fresh listing. If there is none, it returns
// emptyWitness.
func findWitness(parent vfs.Dir, journal string) (w witness, found bool, err error) {
	entries, err := parent.List()
	for _, entry := range entries {
		if w, is := parseWitness(entry.Name); is && w.journal == journal {
			return w, true, nil
		}
	}
	return emptyWitness(journal), false, err
}

// ownWitness is the witness of a Writer's journal. Commits raise its last number, and trimming its
// first.
//
// The numbers only rise, so no name is used twice. A witness changes only by a rename, so an owner
// that was frozen cannot bring back one that a sweeper has removed.
type ownWitness struct {
	parent vfs.Dir

	lock    chan struct{} // holds a token during a change, which makes file calls
	current witness
}

// change applies a function to the witness's numbers, and durably renames the witness to match. It
// does nothing if a sweeper has removed the witness.
func (o *ownWitness) change(change func(*witness)) error {
	o.lock <- struct{}{}
	defer func() { <-o.lock }()
	for range fenceAttempts {
		next := o.current
		change(&next)
		var err error
		if next != o.current {
			err = o.parent.Rename(o.current.String(), next.String())
		}
		if err == nil || vfs.IsGone(err) {
			err = o.parent.Sync()
		}
		// Only a listing shows which name the witness has. A server crash before the sync undoes
		// the rename, and a rename that has returned an error may have taken effect.
		listed, found, listErr := findWitness(o.parent, next.journal)
		if found {
			o.current = listed
		}
		// The loop repeats only if no call has failed and the witness is listed under another name
		// than the wanted one.
		if err != nil || listErr != nil || !found || listed == next {
			return cmp.Or(err, listErr)
		}
	}
	return fmt.Errorf("the witness of journal %s keeps its old name", o.current.journal)
}

// lostFiles returns the files that the witness w names and that are lost. It rules out two harmless
// reasons why f.files may lack one. The owner may have created the file after that listing, so the
// journal is listed again. A trim or a sweep may have removed it, so the witness is read again
// after that: a file is lost only if the witness still names it after a listing has missed it.
func (f *Fenced) lostFiles(w witness) ([]string, error) {
	lost := without(w.files(), f.files)
	if len(lost) == 0 {
		return nil, nil
	}
	if f.dir != nil {
		present, _, err := Files(f.dir)
		if err != nil && !vfs.IsGone(err) {
			return nil, err
		}
		lost = without(lost, present)
	}
	w, _, err := findWitness(f.parent, f.name)
	disowned := without(lost, w.files()) // trimmed or swept meanwhile
	return without(lost, disowned), err
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}

// listingsPerRemoval is how many listings in a row must lack a witness that is being removed.
const listingsPerRemoval = 2

// removeWitness durably removes the journal's witness. It succeeds only when two listings in a row
// lack the witness, with a sync between them. One listing can miss a witness that its owner is
// renaming, and a server crash can undo a removal. A witness that survived would make the files
// that the caller removes next count as lost.
func (f *Fenced) removeWitness() error {
	missed := false // the previous listing lacked the witness
	for range listingsPerRemoval * fenceAttempts {
		w, found, err := findWitness(f.parent, f.name)
		if err != nil || (!found && missed) {
			return err
		}
		missed = !found
		if found {
			err = f.parent.Rmdir(w.String())
		}
		if err != nil && !vfs.IsGone(err) {
			return err
		}
		if err := f.parent.Sync(); err != nil {
			return err
		}
	}
	return fmt.Errorf("remove the witness of journal %s: %w", f.name, vfs.ErrNotEmpty)
}
