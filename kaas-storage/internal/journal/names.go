package journal

// These are the names in Dir. A journal's name is <owner>.<origin><random>, where origin is the id
// of the origin file that Dir had when the journal was created.
//
//	<name>/                   a journal
//	<name>/open/              its claim
//	<name>/<number>.journal   its files
//	<name>.lengths            its lengths file
//	<witness>/                its witness
//	.<name>.tmp/              a journal that is being created
//	origin.<origin>           the origin file
//
// A witness is named <owner>.22222222<origin><random><first><last>, with file numbers in letters.
// That is also a valid name of a journal, so that older releases remove it; see witnessPattern.

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Dir is the name of the directory that holds journals. No topic's directory has that name.
const Dir = "__cluster.journal"

const claimName = "open"

var (
	namePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9-]{1,64}\.[A-Z2-7]{26,64}$`) })
	filePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9]{20}\.journal$`) })
)

func newName(owner, origin string) string { return owner + "." + origin + rand.Text() }

func fileName(number int64) string { return fmt.Sprintf("%020d.journal", number) }

// temporaryName is what a journal is called until it has its claim.
func temporaryName(name string) string { return "." + name + ".tmp" }

// ValidName reports whether a journal can have this name.
func ValidName(name string) bool { return namePattern().MatchString(name) }

// Info describes one journal in Dir.
type Info struct {
	Name  string
	Owner string
	// Unfinished is set for a journal that is being created, or whose creator died. It has no files.
	Unfinished bool
}

// List returns the journals in parent, which is a Dir, from a fresh listing. That includes those of
// which only the witness or the lengths file is left. A journal's directory, witness and lengths
// file together yield one Info.
func List(parent vfs.Dir) ([]Info, error) {
	entries, err := parent.List()
	if err != nil {
		return nil, err
	}
	var journals []Info
	for _, entry := range entries {
		// A lengths file is treated as its journal's directory. A witness passes the tests below as
		// it is, and NameOf then turns its name into the journal's.
		if journal, is := strings.CutSuffix(entry.Name, lengthsSuffix); is && !entry.IsDir {
			entry = vfs.Entry{Name: journal, IsDir: true}
		}
		// The entry must be exactly a valid name or its temporary form. A name with only the dot or
		// only the suffix is neither.
		name := strings.TrimSuffix(strings.TrimPrefix(entry.Name, "."), ".tmp")
		unfinished := entry.Name == temporaryName(name)
		if entry.IsDir && ValidName(name) && (unfinished || entry.Name == name) {
			owner, _, _ := strings.Cut(name, ".")
			info := Info{Name: NameOf(entry.Name), Owner: owner, Unfinished: unfinished}
			if !slices.Contains(journals, info) {
				journals = append(journals, info)
			}
		}
	}
	return journals, nil
}

// Files returns the files of a journal, oldest first, and whether it still has its claim.
func Files(dir vfs.Dir) (names []string, open bool, err error) {
	entries, err := dir.List()
	for _, entry := range entries {
		open = open || entry.Name == claimName
		if !entry.IsDir && filePattern().MatchString(entry.Name) {
			names = append(names, entry.Name)
		}
	}
	return names, open, err
}

// confirmGone returns nil if a fresh listing of dir lacks name, and otherwise cause. The error of a
// call alone proves nothing: it can come from a cached lookup or a stale handle.
func confirmGone(dir vfs.Dir, name string, cause error) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name }) {
		return cause
	}
	return nil
}
