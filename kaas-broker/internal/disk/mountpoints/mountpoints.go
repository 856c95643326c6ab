// Package mountpoints tells whether a directory lies below a mount point on which nothing is mounted.
//
// An unmounted file system leaves an ordinary empty directory, so the evidence has to be elsewhere:
// in /etc/fstab, or in a local file in which earlier starts have recorded their mount points.
package mountpoints

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Table names the files that describe a machine's mounts. A file that does not exist, or has no name,
// lists nothing.
type Table struct {
	Mounted  string // in the format of proc_pid_mounts(5), which is that of Fstab
	Fstab    string
	Recorded string // written by Record
}

// OfMachine returns the table of this machine. stateDir may be empty.
func OfMachine(stateDir string) Table {
	t := Table{Mounted: "/proc/self/mounts", Fstab: "/etc/fstab"}
	if stateDir != "" {
		t.Recorded = filepath.Join(stateDir, "mounts")
	}
	return t
}

// Missing describes the mount that should hold path and is absent. It returns "" if none is known.
func (t Table) Missing(path string) (string, error) {
	mounted, err := readPoints(t.Mounted)
	if err != nil || len(mounted) == 0 { // only Linux has that file
		return "", err
	}
	path = resolve(path)
	holder := deepest(mounted, path)
	for _, source := range []struct{ file, says string }{
		{t.Fstab, "which " + t.Fstab + " lists"},
		{t.Recorded, "where an earlier start had its data"},
	} {
		expected, err := readPoints(source.file)
		if err != nil {
			return "", err
		}
		if point := deepest(expected, path); len(point) > len(holder) {
			return fmt.Sprintf("nothing is mounted at %s, %s", point, source.says), nil
		}
	}
	return "", nil
}

// Record notes the mount point that holds path, unless that is the root.
func (t Table) Record(path string) error {
	mounted, err := readPoints(t.Mounted)
	if err != nil {
		return err
	}
	point := deepest(mounted, resolve(path))
	if t.Recorded == "" || point == "/" {
		return nil
	}
	recorded, err := readPoints(t.Recorded)
	if err != nil || slices.Contains(recorded, point) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(t.Recorded), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(t.Recorded, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	// Brokers of one machine may append at the same time, so the line is one write.
	_, err = file.WriteString("kaas " + escape(point) + " none\n")
	return errors.Join(err, file.Sync(), file.Close())
}

// readPoints returns the mount points in a file with the format of fstab(5). The trigger of an
// automounter is no file system.
func readPoints(file string) ([]string, error) {
	const pointField, typeField = 1, 2
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("read the mount points: %w", err)
	}
	var points []string
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) <= typeField || strings.HasPrefix(fields[0], "#") || fields[typeField] == "autofs" {
			continue
		}
		if point := unescape(fields[pointField]); filepath.IsAbs(point) {
			points = append(points, filepath.Clean(point))
		}
	}
	return points, nil
}

// deepest returns the longest of the points that is path or lies above it, and the root if none does.
func deepest(points []string, path string) string {
	found := "/"
	for _, point := range points {
		if len(point) > len(found) && strings.HasPrefix(path+"/", point+"/") {
			found = point
		}
	}
	return found
}

// resolve makes a path absolute, and follows the symbolic links in the part that exists.
func resolve(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return path
}

func escape(point string) string {
	return strings.NewReplacer(" ", `\040`, "\t", `\011`, "\n", `\012`, `\`, `\134`).Replace(point)
}

func unescape(field string) string {
	return strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace(field)
}
