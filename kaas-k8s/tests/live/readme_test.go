package live

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// maskDurations makes an answer comparable with a page, which has "…" for each duration.
const maskDurations = ` | sed -E 's/"[0-9.]+s"/"…"/g'`

// heartbeatSections are the sections that query heartbeats through a forwarded port, by their page.
var heartbeatSections = [][2]string{
	{"README.md", "Heartbeats with curl"},
	{"docs/operate/heartbeats.md", "On Kubernetes"},
}

// followReadme installs the chart as the README says, and queries the heartbeats of that release. The
// tour begins with the same commands, so it returns only the others.
func followReadme(t *testing.T, root, dir string, commands []command) []command {
	t.Helper()
	install := installOfReadme(t, root, commands)
	for _, c := range install {
		t.Logf("$ %s", c.text)
		c.follow(t, dir)
	}
	for _, section := range heartbeatSections {
		// The end of a subtest frees the forwarded port.
		t.Run("heartbeats in "+filepath.Base(section[0]), func(t *testing.T) {
			for _, program := range []string{"curl", "jq"} {
				if _, err := exec.LookPath(program); err != nil {
					t.Skip(program + " is not installed")
				}
			}
			forward, query := heartbeatCommands(t, root, section)
			forward.follow(t, dir)
			query.text += maskDurations
			query.follow(t, dir)
		})
	}
	return commands[len(install):]
}

// installOfReadme returns the README's commands for Helm, with which those of the tour must begin.
func installOfReadme(t *testing.T, root string, commands []command) []command {
	t.Helper()
	install := commandsOfSection(t, root, "README.md", "On Kubernetes with Helm")
	same := func(a, b command) bool { return a.text == b.text }
	if len(install) == 0 || !slices.EqualFunc(install, commands[:len(install)], same) {
		t.Fatalf("the tour does not begin with the README's commands %q", install)
	}
	return install
}

// heartbeatCommands returns the last two commands of a section. An earlier one starts a local broker.
func heartbeatCommands(t *testing.T, root string, section [2]string) (forward, query command) {
	t.Helper()
	all := commandsOfSection(t, root, section[0], section[1])
	if len(all) >= 2 {
		forward, query = all[len(all)-2], all[len(all)-1]
	}
	if !strings.HasPrefix(forward.text, "kubectl port-forward ") || !strings.HasPrefix(query.text, "curl ") || len(query.want) != 1 {
		t.Fatalf("%q does not end with a forwarded port and a query: %q", section, all)
	}
	return forward, query
}

func commandsOfSection(t *testing.T, root, page, heading string) []command {
	t.Helper()
	_, text, _ := strings.Cut(read(t, filepath.Join(root, page)), "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	return commandsOf(strings.ReplaceAll(text, "\\\n", ""))
}

// This test needs no cluster. It fails when an edit hides commands from followReadme.
func TestCommandsOfReadmeAreFound(t *testing.T) {
	root := checkout(t)
	installOfReadme(t, root, commandsOfPages(t, root, tour...))
	for _, section := range heartbeatSections {
		heartbeatCommands(t, root, section)
	}
}
