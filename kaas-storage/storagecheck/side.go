package storagecheck

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// side is the volume as the holder or the taker has it mounted.
type side struct {
	disk vfs.FS
	path string
	info sideInfo
	// openBelow opens a directory of the volume as a file system of its own.
	openBelow func(path string) (vfs.FS, error)
}

// sideInfo is what the holder tells the taker about itself.
type sideInfo struct {
	Process     string          `json:"process"`
	Client      string          `json:"client"` // equal for two mounts that share their caches
	Description vfs.Description `json:"description"`
}

func openSide(path string, check vfs.ClaimCheck) (side, error) {
	host, err := os.Hostname()
	if err != nil {
		return side{}, err
	}
	disk, err := vfs.OSWith(path, vfs.OSOptions{Check: check})
	if err != nil {
		return side{}, err
	}
	description, _ := vfs.Describe(disk)
	openBelow := func(below string) (vfs.FS, error) {
		return vfs.OSWith(filepath.Join(path, below), vfs.OSOptions{Check: check})
	}
	return side{disk: disk, path: path, openBelow: openBelow, info: sideInfo{
		Process: fmt.Sprintf("%s, process %d", host, os.Getpid()), Client: clientID(path), Description: description,
	}}, nil
}

func (s side) describeVolume() string {
	text := s.path + ", " + s.info.Description.Mount.Name()
	if usage, err := s.disk.Usage(); err == nil {
		text += fmt.Sprintf(", %.1f GB free", float64(usage.Free)/1e9)
	}
	return text
}

// advise names the options of a mount that are worth changing, though it may be safe with them.
func advise(m vfs.Mount) []string {
	options := strings.Split(m.Options, ",")
	has := func(option string) bool { return slices.Contains(options, option) }
	nfs := m.Type == "nfs" || m.Type == "nfs4"
	var advice []string
	for _, rule := range []struct {
		applies bool
		text    string
	}{
		{nfs && (has("softerr") || has("softreval")), "With softerr or softreval, each commit costs one more " +
			"write to the server. Mount with hard and without softreval to save it."},
		{nfs && has("soft"), "With soft, a slow server fails writes and restarts partitions. Mount with hard."},
		{m.Warning() != "", "Warning: " + m.Warning() + "."},
		{nfs, "The export must be sync. With async, a server crash loses acknowledged records, and no client can detect that."},
		{nfs, "If the server is NFS-Ganesha on a local disk, that disk must be mounted with dirsync."},
		{m.Type == "fuse.juicefs", "Do not mount with --writeback or --open-cache. kaas cannot see these options."},
		{m.Type == "", "The mount is not in /proc/self/mountinfo, so kaas uses its slowest claim check."},
	} {
		if rule.applies {
			advice = append(advice, rule.text)
		}
	}
	return advice
}
