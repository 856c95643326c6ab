package restic

import (
	"os"
	"strings"
)

// SharesFileSystem reports whether the repository is a directory on the same device as path.
func (c Client) SharesFileSystem(path string) bool {
	repository, repositoryErr := os.Stat(strings.TrimPrefix(c.location(), "local:"))
	other, otherErr := os.Stat(path)
	return repositoryErr == nil && otherErr == nil && sameDevice(repository, other)
}

func (c Client) location() (location string) {
	for _, entry := range environOf(c.Environ) {
		switch name, value, _ := strings.Cut(entry, "="); {
		case value == "":
		case name == "RESTIC_REPOSITORY":
			location = value
		case name == "RESTIC_REPOSITORY_FILE":
			content, _ := os.ReadFile(value) // restic reports the error
			location = strings.TrimSpace(strings.TrimPrefix(string(content), "\uFEFF"))
		}
	}
	return location
}
