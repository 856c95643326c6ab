//go:build unix

package browser

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// timeout bounds every wait. Only a failing test takes that long.
const timeout = 2 * time.Minute

type object = map[string]any

// tab drives Chromium by the DevTools protocol: JSON messages on two pipes, each ended by a zero
// byte.
type tab struct {
	t        *testing.T
	commands *os.File
	replies  *os.File
	reader   *bufio.Reader
	session  string
	calls    int
	errors   []string // uncaught exceptions and violations of the content security policy
}

// openTab starts a browser that can reach only 127.0.0.1. An error in the page fails the test.
func openTab(t *testing.T) *tab {
	t.Helper()
	testtier.Nightly(t)
	program := harness.Find(t, "chromium")
	home, err := os.MkdirTemp("", "chromium") //nolint:usetesting // t.TempDir fails while a dying child process writes
	must.Succeed(t, err)
	command := exec.Command(program, "--headless", "--remote-debugging-pipe", "--user-data-dir="+home,
		"--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--disable-extensions", "--disable-breakpad",
		"--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
	if os.Geteuid() == 0 {
		command.Args = append(command.Args, "--no-sandbox") // Chromium refuses to run as root otherwise
	}
	theirCommands, commands, err := os.Pipe()
	must.Succeed(t, err)
	replies, theirReplies, err := os.Pipe()
	must.Succeed(t, err)
	command.ExtraFiles = []*os.File{theirCommands, theirReplies}
	command.Env = append(os.Environ(), "HOME="+home, "TMPDIR="+home)
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must.Succeed(t, command.Start())
	theirCommands.Close()
	theirReplies.Close()
	b := &tab{t: t, commands: commands, replies: replies, reader: bufio.NewReader(replies)}
	t.Cleanup(func() {
		syscall.Kill(-command.Process.Pid, syscall.SIGKILL)
		command.Wait()
		commands.Close()
		replies.Close()
		os.RemoveAll(home)
		for _, text := range b.errors {
			t.Errorf("error in the page: %s", text)
		}
	})
	target := b.call("Target.createTarget", object{"url": "about:blank"})["targetId"]
	b.session = b.call("Target.attachToTarget", object{"targetId": target, "flatten": true})["sessionId"].(string)
	b.call("Runtime.enable", object{})
	b.call("Log.enable", object{})
	b.call("Emulation.setFocusEmulationEnabled", object{"enabled": true}) // a hidden page does not update
	b.resize(1280, 900)
	return b
}

func (b *tab) call(method string, parameters object) object {
	b.t.Helper()
	result, err := b.try(method, parameters)
	must.Succeed(b.t, err)
	return result
}

func (b *tab) try(method string, parameters object) (object, error) {
	b.t.Helper()
	b.calls++
	message := object{"id": b.calls, "method": method, "params": parameters}
	if b.session != "" {
		message["sessionId"] = b.session
	}
	text, _ := json.Marshal(message)
	_, err := b.commands.Write(append(text, 0))
	must.Succeed(b.t, err)
	must.Succeed(b.t, b.replies.SetReadDeadline(time.Now().Add(timeout)))
	for {
		text, err := b.reader.ReadBytes(0)
		must.Succeed(b.t, err)
		var reply struct {
			ID            int
			Method        string
			Result, Error object
			Params        struct {
				Entry struct{ Source, Level string }
			}
		}
		must.Succeed(b.t, json.Unmarshal(text[:len(text)-1], &reply))
		switch entry := reply.Params.Entry; {
		case reply.ID == b.calls && reply.Error != nil:
			return nil, fmt.Errorf("%s: %v", method, reply.Error)
		case reply.ID == b.calls:
			return reply.Result, nil
		case reply.Method == "Runtime.exceptionThrown", entry.Level == "error" && entry.Source != "network":
			b.errors = append(b.errors, string(text))
		}
	}
}

func (b *tab) open(url string) { b.call("Page.navigate", object{"url": url}) }

func (b *tab) resize(width, height int) {
	b.call("Emulation.setDeviceMetricsOverride", object{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false})
}

// await waits until the value of a JavaScript expression, with its white space collapsed, matches a
// regular expression. Exceptions are retried, since the page may still be loading.
func (b *tab) await(expression, pattern string) {
	b.t.Helper()
	want := regexp.MustCompile(pattern)
	harness.Eventually(b.t, timeout, func() error {
		reply, err := b.try("Runtime.evaluate", object{"expression": "String(" + expression + ")"})
		got := fmt.Sprint(reply, err)
		if err == nil && reply["exceptionDetails"] == nil {
			got = strings.Join(strings.Fields(fmt.Sprint(reply["result"].(object)["value"])), " ")
			if want.MatchString(got) {
				return nil
			}
		}
		return fmt.Errorf("%s is %q, want %s", expression, got, pattern)
	})
}

func element(selector string) string { return fmt.Sprintf("document.querySelector(%q)", selector) }

// see waits until the visible text of an element matches a regular expression.
func (b *tab) see(selector, pattern string) {
	b.t.Helper()
	b.await(element(selector)+".innerText", pattern)
}

func (b *tab) click(selector string) {
	b.t.Helper()
	b.await(element(selector)+".click()", "undefined")
}

// press presses a key, given by its name and its virtual key code.
func (b *tab) press(key string, code int) {
	for _, event := range []string{"keyDown", "keyUp"} {
		b.call("Input.dispatchKeyEvent", object{"type": event, "key": key, "windowsVirtualKeyCode": code})
	}
}

func (b *tab) enter(selector, text string) {
	b.t.Helper()
	b.await(element(selector)+".focus()", "undefined")
	b.call("Input.insertText", object{"text": text})
}
