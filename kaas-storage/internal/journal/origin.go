package journal

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"regexp"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A missing journal counts as swept: removed because no partition needed its entries any more. That
// is wrong if Dir itself was lost and then created again. So Dir has an origin file that kaas never
// removes, and the random part of each journal's name begins with that file's id.
const (
	originPrefix = "origin."
	originLength = 8
)

var originPattern = regexp.MustCompile(`^origin\.[A-Z2-7]{8}$`)

// Origin returns the name of the origin file that Dir had when the named journal was created. A
// journal's name is its owner, a dot, the origin's id, and more random characters.
func Origin(name string) string {
	_, random, _ := strings.Cut(name, ".")
	return originPrefix + random[:min(originLength, len(random))]
}

// ensureOrigin returns the id of a durable origin file of parent, which is Dir. It creates one if
// there is none.
//
// Two processes may each create one at the same time. Both files stay, and either will do.
func ensureOrigin(parent vfs.Dir) (id string, err error) {
	if id, err = findOrigin(parent, ""); err != nil {
		return "", err
	}
	if id == "" {
		id = rand.Text()[:originLength]
		file, err := parent.Create(originPrefix + id)
		if err != nil {
			return "", err
		}
		if err := file.Close(); err != nil {
			return "", err
		}
	}
	if err := parent.Sync(); err != nil {
		return "", err
	}
	// The file may be one that another process has created and not yet synced. A server crash
	// before the sync above can have undone it, and the journal would later look lost. Only a
	// listing after the sync proves that the file is durable.
	id, err = findOrigin(parent, id)
	if err == nil && id == "" {
		err = errors.Join(errors.New("the origin file of the journals has vanished"), fs.ErrNotExist)
	}
	return id, err
}

// findOrigin returns the id of the first origin file whose id begins with prefix, or "".
func findOrigin(parent vfs.Dir, prefix string) (string, error) {
	entries, err := parent.List()
	for _, entry := range entries {
		if originPattern.MatchString(entry.Name) && strings.HasPrefix(entry.Name, originPrefix+prefix) {
			return strings.TrimPrefix(entry.Name, originPrefix), nil
		}
	}
	return "", err
}

// Lost reports whether both the journal and its origin file are missing. A sweep leaves the origin
// file, so the journal has then disappeared in some other way.
func (f *Fenced) Lost() (bool, error) {
	if f.dir != nil { // the journal's directory existed when f was opened
		return false, nil
	}
	id, err := findOrigin(f.parent, strings.TrimPrefix(Origin(f.name), originPrefix))
	return err == nil && id == "", err
}
