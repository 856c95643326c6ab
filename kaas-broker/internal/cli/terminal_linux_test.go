package cli_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func runTo(t *testing.T, sh *clitest.Shell, line string, stdout io.Writer) {
	t.Helper()
	var stderr strings.Builder
	if code := cli.Run(strings.Fields(line), cli.Process{Environ: sh.Environ, Stdout: stdout, Stderr: &stderr}); code != 0 {
		t.Fatalf("%s: exit code %d: %s", line, code, &stderr)
	}
}

// onTerminal returns what a command prints to a pseudo-terminal. That must fit into its buffer.
func onTerminal(t *testing.T, sh *clitest.Shell, line string) string {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must.Succeed(t, err)
	defer screen.Close()
	must.Succeed(t, unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(screen.Fd()), unix.TIOCGPTN)
	must.Succeed(t, err)
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	must.Succeed(t, err)
	runTo(t, sh, line, terminal)
	must.Succeed(t, terminal.Close())
	shown, _ := io.ReadAll(screen) // it ends with EIO
	return strings.TrimSuffix(string(shown), "\r\n")
}

func TestRecordsAreEscapedOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	const odd, escaped = "é\x1b[2J\r\n\u009b\u202e", `é\x1b[2J\r\n\u009b\u202e`
	sh.Expect(fmt.Sprintf("produce -t t -k '%s' -H '%[1]s=%[1]s' '%[1]s'", odd), 0)
	const all = "--property print.key=true --property print.headers=true"
	for flags, want := range map[string]string{all: "X:X\tX\tX", "-o raw": "X"} {
		line := "consume -t t -e " + flags
		if got := onTerminal(t, sh, line); got != strings.ReplaceAll(want, "X", escaped) {
			t.Errorf("%s shows %q", flags, got)
		}
		if got := sh.Expect(line, 0).Stdout; strings.TrimSuffix(got, "\n") != strings.ReplaceAll(want, "X", odd) {
			t.Errorf("%s pipes %q", flags, got)
		}
	}
	if got := onTerminal(t, sh, "consume -t t -e -o json"); strings.Count(got, `"é\u001b[2J\r\n\u009b\u202e"`) != 4 {
		t.Errorf("JSON shows %q", got)
	}
}

func TestFileWithAPasswordIsNotPublic(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	for line, modes := range map[string][2]os.FileMode{
		"users add ada -o properties": {0o644, 0o600},
		"users add bob -o json":       {0o666, 0o600},
		"users add eve -o properties": {0o640, 0o640},
		"users list":                  {0o644, 0o644},
	} {
		file, err := os.Create(filepath.Join(t.TempDir(), "out"))
		must.Succeed(t, err)
		must.Succeed(t, file.Chmod(modes[0]))
		runTo(t, sh, line, file)
		info, err := file.Stat()
		must.Succeed(t, err)
		must.Succeed(t, file.Close())
		if info.Mode() != modes[1] {
			t.Errorf("%s leaves the mode %v", line, info.Mode())
		}
	}
}
