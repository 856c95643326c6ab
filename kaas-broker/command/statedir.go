package command

import (
	"path/filepath"
	"strings"
)

// stateDir is broker.Options.StateDir: the directory that systemd provides, or else the user's, as
// the XDG Base Directory Specification defines it.
func stateDir(environ []string) string {
	for _, source := range []struct{ variable, below string }{
		{"STATE_DIRECTORY", "."}, {"XDG_STATE_HOME", "kaas"}, {"HOME", ".local/state/kaas"},
	} {
		for _, entry := range environ {
			value, found := strings.CutPrefix(entry, source.variable+"=")
			if found && filepath.IsAbs(value) {
				return filepath.Join(filepath.SplitList(value)[0], source.below)
			}
		}
	}
	return ""
}
