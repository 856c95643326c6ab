package trial

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// trialsName begins with a dot, as no topic's directory does.
	trialsName  = ".kaas-trials"
	trialPrefix = "trial."
	dataName    = "data"
	markerName  = "marker"
	// claimName differs from the names of real claims, by which tools recognize a partition.
	claimName = "claim"
	// races is how many directories both brokers try to make at the same time.
	races = 4
	// halfData is the size of each of the two writes. The second one starts inside a page.
	halfData = 3000
)

var errOrder = errors.New("the step is out of order")

// files are one broker's handles in one trial. Its methods are the steps. Those that return
// violated do so only without an error.
type files struct {
	name   string
	trials vfs.Dir
	dir    vfs.Dir
	data   vfs.File  // of the actor; it stays open, as a leader's segment does
	claim  vfs.Claim // of the observer
}

// openTrials opens the directory of all trials, and makes it the first time.
func openTrials(openRoot func() (vfs.Dir, error)) (vfs.Dir, error) {
	root, err := openRoot()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	if trials, err := root.OpenDir(trialsName); !errors.Is(err, fs.ErrNotExist) {
		return trials, err
	}
	if err := root.Mkdir(trialsName); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	if err := root.Sync(); err != nil {
		return nil, err
	}
	return root.OpenDir(trialsName)
}

// content is what the data file holds in the end. It differs from trial to trial.
func (f *files) content() []byte { return bytes.Repeat([]byte(f.name), 2*halfData)[:2*halfData] }

func (f *files) prepare() (err error) {
	if err := f.trials.Mkdir(f.name); err != nil {
		return err
	}
	f.dir, err = f.trials.OpenDir(f.name)
	if err != nil {
		return err
	}
	f.data, err = f.dir.Create(dataName)
	if err != nil {
		return err
	}
	if err := f.write(0); err != nil {
		return err
	}
	return errors.Join(f.dir.Sync(), f.trials.Sync())
}

func (f *files) write(at int) error {
	if _, err := f.data.WriteAt(f.content()[at:at+halfData], int64(at)); err != nil {
		return err
	}
	return f.data.Sync()
}

// makeClaim ends with a read, a listing and a leader's use of its claim, which fill the caches that
// could hide what the actor does next.
func (f *files) makeClaim() (violated bool, err error) {
	if found, err := lists(f.trials, f.name); err != nil || !found {
		return err == nil, err
	}
	f.dir, err = f.trials.OpenDir(f.name)
	if err != nil {
		return false, err
	}
	if err := f.dir.Mkdir(claimName); err != nil {
		return false, err
	}
	f.claim, err = f.dir.OpenClaim(claimName)
	if err != nil {
		return false, err
	}
	if err := f.dir.Sync(); err != nil {
		return false, err
	}
	if _, err := f.readCached(); err != nil {
		return false, err
	}
	if _, err := f.dir.List(); err != nil {
		return false, err
	}
	return false, f.useClaim()
}

// useClaim makes every call that a leader makes on its claim, because any of them can change what a
// client caches. Parent, for example, makes an NFS client ask for a directory delegation.
func (f *files) useClaim() error {
	parent, err := f.claim.Parent()
	if err != nil {
		return err
	}
	if err := parent.Close(); err != nil {
		return err
	}
	vfs.DetectCaches(f.claim)
	return f.claim.Check()
}

// fence removes the claim as a new leader does: list, remove, sync.
func (f *files) fence() (violated bool, err error) {
	if err := f.dir.Mkdir(claimName); !errors.Is(err, fs.ErrExist) {
		return err == nil, err
	}
	if _, err := f.dir.List(); err != nil {
		return false, err
	}
	if err := f.dir.Rmdir(claimName); err != nil {
		return false, err
	}
	return false, f.dir.Sync()
}

func (f *files) check() (violated bool, err error) {
	if err := f.claim.Check(); !errors.Is(err, vfs.ErrUnlinked) {
		return err == nil, err
	}
	// On a dead mount every claim looks removed, which must not count as a pass.
	_, err = f.dir.List()
	return false, err
}

func (f *files) appendData() error {
	if err := f.write(halfData); err != nil {
		return err
	}
	marker, err := f.dir.Create(markerName)
	if err != nil {
		return err
	}
	return errors.Join(marker.Close(), f.dir.Sync())
}

// read makes the calls of a takeover. A size that is still old after them would keep a takeover from
// reading a long tail.
func (f *files) read() (violated bool, err error) {
	if found, err := lists(f.dir, dataName, markerName); err != nil || !found {
		return err == nil, err
	}
	got, err := vfs.ReadFile(f.dir, dataName, 2*halfData)
	if err != nil {
		return false, err
	}
	size, err := f.readCached()
	return err == nil && (size != 2*halfData || !bytes.Equal(got, f.content())), err
}

// readCached reads the data file as any other program would, and returns its size.
func (f *files) readCached() (size int64, err error) {
	file, err := f.dir.Open(dataName)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	if _, err := file.ReadAt(make([]byte, 2*halfData), 0); err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	return file.Size()
}

// race returns one bit for each directory that this broker has made durably.
func (f *files) race() (won uint32, err error) {
	for i := range races {
		switch err := f.dir.Mkdir("race." + strconv.Itoa(i)); {
		case err == nil:
			won |= 1 << i
		case !errors.Is(err, fs.ErrExist):
			return 0, err
		}
	}
	return won, f.dir.Sync()
}

// intact fails if a cleanup, or a crash of the file server, has touched the trial.
func (f *files) intact() error {
	found, err := lists(f.dir, dataName)
	if err == nil && !found {
		return fmt.Errorf("%s was removed while it ran", f.name)
	}
	return errors.Join(err, f.dir.Sync())
}

// end closes the handles and removes the trial. What it cannot remove is left to sweep.
func (f *files) end() {
	for _, handle := range []io.Closer{f.data, f.claim, f.dir} {
		if handle != nil {
			_ = handle.Close()
		}
	}
	if f.trials != nil {
		_ = remove(f.trials, f.name)
		_ = f.trials.Close()
	}
}

// remove removes a trial's directory, the data file first: see intact.
func remove(trials vfs.Dir, name string) error {
	dir, err := trials.OpenDir(name)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := dir.Remove(dataName); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entries, err := dir.List()
	for _, entry := range entries {
		if entry.IsDir {
			err = errors.Join(err, dir.Rmdir(entry.Name))
		} else {
			err = errors.Join(err, dir.Remove(entry.Name))
		}
	}
	return errors.Join(err, trials.Rmdir(name))
}

// lists reports whether a listing has all the names. A lookup would not do: clients may cache that
// a name is absent, and a dead mount answers "not found" to everything.
func lists(dir vfs.Dir, names ...string) (bool, error) {
	entries, err := dir.List()
	if err != nil {
		return false, err
	}
	for _, name := range names {
		if !slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name }) {
			return false, nil
		}
	}
	return true, nil
}
