package live

import (
	"bytes"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// tour lists the pages and sections that work on one release, each going on where the previous
// one ended.
var tour = []string{
	"install.md#First record", "install.md#Three brokers", "topics.md", "install.md#Chart settings",
	"security.md", "upgrade.md", "troubleshooting.md", "install.md#Uninstall",
}

// These name the sections of pages that are about Kubernetes.
var (
	scheduledBackup = []string{"../operate/backup.md#On Kubernetes", "../operate/restore.md#On Kubernetes", "../operate/backup.md#After a restore"}
	csiBackup       = []string{"../operate/storage-snapshots.md"}
	production      = []string{"install.md#For production"}
)

func TestPage(t *testing.T) { followPages(t, tour...) }

func TestPageOnUsers(t *testing.T) {
	testtier.Nightly(t)
	followPages(t, "users.md")
}

// commandsOfPages returns the commands of pages in docs/kubernetes, in their order.
func commandsOfPages(t *testing.T, root string, pages ...string) []command {
	t.Helper()
	var all []command
	for _, page := range pages {
		commands := commandsOf(readPage(t, root, page))
		if len(commands) == 0 {
			t.Fatalf("%s has no console block", page)
		}
		all = append(all, commands...)
	}
	return all
}

// readPage returns a page in docs/kubernetes, or with "page.md#Heading" one of its sections.
func readPage(t *testing.T, root, page string) string {
	t.Helper()
	file, heading, isSection := strings.Cut(page, "#")
	text := read(t, filepath.Join(root, "docs", "kubernetes", file))
	if isSection {
		_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
		text, _, _ = strings.Cut(text, "\n## ")
	}
	return text
}

// followPages types the commands of pages in docs/kubernetes, and checks what they print.
func followPages(t *testing.T, pages ...string) {
	needRig(t, "empties the namespace default, and uses the chart's default image")
	inParallelAtOnce(t)
	defaultNamespace.Lock()
	t.Cleanup(defaultNamespace.Unlock)
	n := &namespace{t: t, name: "default"}
	chart := os.Getenv("KAAS_LIVE_CHART")
	if _, err := exec.LookPath("kcat"); err != nil {
		t.Skip("kcat is not installed")
	}
	root := filepath.Join(chart, "..", "..", "..")
	commands := commandsOfPages(t, root, pages...)
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "deploy"), os.DirFS(filepath.Join(root, "deploy"))); err != nil {
		t.Fatal(err)
	}
	hurry(t, filepath.Join(dir, "deploy", "helm", "kaas", "values.yaml"))
	t.Cleanup(func() {
		if t.Failed() {
			n.describe()
		}
		_, _ = n.run("", "helm", "uninstall", "kaas", "--namespace", n.name, "--ignore-not-found", "--wait", "--cascade=foreground")
		_, _ = n.tryKubectl("delete", "pods", "--all")
		_, _ = n.tryKubectl("delete", "kafkatopics,kafkausers", "--all")
		_, _ = n.tryKubectl("delete", "pvc,lease,networkpolicy,secret", "--all")
	})
	if pages[0] == tour[0] {
		commands = followReadme(t, root, dir, commands)
	}
	for _, c := range commands {
		t.Logf("$ %s", c.text)
		c.follow(t, dir)
	}
}

// hurry makes upgrades wait a second for each broker, and not a minute.
func hurry(t *testing.T, values string) {
	t.Helper()
	text, err := os.ReadFile(values)
	if err != nil {
		t.Fatal(err)
	}
	changed := strings.Replace(string(text), "minReadySeconds: 60", "minReadySeconds: 1", 1)
	changed = strings.Replace(changed, "\n  config: {}", "\n  config: {kaas.address.settle.ms: 0}", 1)
	if err := os.WriteFile(values, []byte(changed), 0o600); err != nil {
		t.Fatal(err)
	}
}

// command is one of a page, with what it prints. Without that it may print anything.
type command struct {
	text string
	want []string
}

var heredoc = regexp.MustCompile(`<<'?(\w+)'?`)

// commandsOf reads the console blocks of a Markdown text. A command starts behind "$ " and ends
// with a line that has no final backslash, or with its here-document.
func commandsOf(markdown string) []command {
	var all []command
	inside, end := false, ""
	for line := range strings.Lines(markdown) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case strings.HasPrefix(line, "```"):
			inside = line == "```console"
		case !inside:
		case end != "":
			all[len(all)-1].text += "\n" + line
			if line == end {
				end = ""
			}
		case len(all) > 0 && strings.HasSuffix(all[len(all)-1].text, `\`):
			all[len(all)-1].text += "\n" + line
		case strings.HasPrefix(line, "$ "):
			all = append(all, command{text: line[2:]})
			if found := heredoc.FindStringSubmatch(line); found != nil {
				end = found[1]
			}
		default:
			last := &all[len(all)-1]
			last.want = append(last.want, line)
		}
	}
	return all
}

// follow runs the command. One that reads is repeated until it prints what the page says.
func (c command) follow(t *testing.T, dir string) {
	t.Helper()
	if text, background := strings.CutSuffix(c.text, "&"); background {
		c.text = text
		c.stay(t, dir)
		return
	}
	want := strings.Join(c.want, "\n")
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(time.Second) {
		ctx, cancel := context.WithTimeout(context.Background(), 2*waitTimeout)
		shell := exec.CommandContext(ctx, "bash", "-c", c.text)
		shell.Dir = dir
		var out, problems bytes.Buffer
		shell.Stdout, shell.Stderr = &out, &problems
		err := shell.Run()
		cancel()
		if err == nil && (want == "" || strings.TrimSpace(out.String()) == want) {
			return
		}
		if want == "" || time.Now().After(deadline) {
			t.Fatalf("%s\n%v\nprinted\n%s%s\nwant\n%s", c.text, err, out.String(), problems.String(), want)
		}
	}
}

// stay runs a command until the test ends, and waits until something listens on the port that it
// names last.
func (c command) stay(t *testing.T, dir string) {
	t.Helper()
	shell := exec.Command("bash", "-c", "exec "+c.text)
	shell.Dir = dir
	shell.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = shell.Process.Kill()
		_ = shell.Wait()
	})
	words := strings.Fields(c.text)
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(100 * time.Millisecond) {
		connection, err := net.DialTimeout("tcp", "127.0.0.1:"+words[len(words)-1], time.Second)
		if err == nil {
			_ = connection.Close()
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: %v", c.text, err)
		}
	}
}
