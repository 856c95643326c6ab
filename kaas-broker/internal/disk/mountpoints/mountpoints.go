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
	for _, file := range []string{t.Fstab, t.Recorded} {
		expected, err := readPoints(file)
		if err != nil {
			return "", err
		}
		if point := deepest(expected, path); len(point) > len(holder) {
			return fmt.Sprintf("nothing is mounted at %s, which %s lists", point, file), nil
		}
	}
	return "", nil
}

// RecordedType returns the type of the file system that held path at the last call of Record, or "".
func (t Table) RecordedType(path string) (string, error) {
	recorded, err := readPoints(t.Recorded)
	return recorded[deepest(recorded, resolve(path))], err
}

// Record notes the mount point that holds path and its type, unless that is the root.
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
	if err != nil || recorded[point] == mounted[point] {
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
	_, err = file.WriteString("kaas " + escape(point) + " " + mounted[point] + "\n")
	return errors.Join(err, file.Sync(), file.Close())
}

// readPoints returns the types of file systems by their mount points, from a file with the format of
// fstab(5). The last line of a mount point counts. The trigger of an automounter is no file system.
func readPoints(file string) (map[string]string, error) {
	const pointField, typeField = 1, 2
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("read the mount points: %w", err)
	}
	points := map[string]string{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) <= typeField || strings.HasPrefix(fields[0], "#") || fields[typeField] == "autofs" {
			continue
		}
		if point := unescape(fields[pointField]); filepath.IsAbs(point) {
			points[filepath.Clean(point)] = fields[typeField]
		}
	}
	return points, nil
}

// deepest returns the longest of the points that is path or lies above it, and the root if none does.
func deepest(points map[string]string, path string) string {
	found := "/"
	for point := range points {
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
