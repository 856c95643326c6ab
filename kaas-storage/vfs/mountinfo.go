package vfs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// mountKey identifies the mount of an open handle. Unlike a path, it is not misled by symbolic
// links, bind mounts or a later mount on the same directory.
type mountKey struct {
	id     string // empty before Linux 5.8
	device string // major:minor
}

func newMountKey(id uint64, hasID bool, major, minor uint32) mountKey {
	if hasID {
		return mountKey{id: strconv.FormatUint(id, 10)}
	}
	return mountKey{device: fmt.Sprintf("%d:%d", major, minor)}
}

// findMount looks a mount up in the text of a mountinfo file; see proc_pid_mountinfo(5). All mounts
// of one device have the same type and file system options, so any of them will do.
func findMount(mountinfo string, key mountKey) Mount {
	const idField, deviceField, pointField, fixedFields = 0, 2, 4, 6
	for line := range strings.SplitSeq(mountinfo, "\n") {
		fields := strings.Split(line, " ") // the source may be empty
		if len(fields) < fixedFields || fields[idField] != key.id && fields[deviceField] != key.device {
			continue
		}
		rest := fields[fixedFields:]
		separator := slices.Index(rest, "-")
		if separator < 0 || len(rest) < separator+4 {
			return Mount{}
		}
		rest = rest[separator+1:]
		return Mount{
			Type: unescape(rest[0]), Source: unescape(rest[1]), Point: unescape(fields[pointField]),
			Options: strings.Join(rest[2:], " "),
		}
	}
	return Mount{}
}

// unescape decodes the octal escapes of mountinfo, such as \040 for a space.
func unescape(field string) string {
	var text strings.Builder
	for i := 0; i < len(field); i++ {
		if field[i] == '\\' && i+4 <= len(field) {
			if code, err := strconv.ParseUint(field[i+1:i+4], 8, 8); err == nil {
				text.WriteByte(byte(code))
				i += 3
				continue
			}
		}
		text.WriteByte(field[i])
	}
	return text.String()
}
