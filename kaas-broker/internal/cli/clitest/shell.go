// Package clitest runs the command line in tests, and holds the scenarios that must pass against
// both kaas and Apache Kafka.
package clitest

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	brokerconfig "github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
)

const (
	awaitTimeout = 2 * time.Minute
	pollInterval = 20 * time.Millisecond
)

// Shell runs commands in this process.
type Shell struct {
	t       *testing.T
	Address string // of the broker that Environ names
	Environ []string
	// Stdin is the standard input of each command.
	Stdin string
}

// NewShell returns a shell whose environment names a broker.
func NewShell(t *testing.T, address string) *Shell {
	return &Shell{t: t, Address: address, Environ: []string{"KAAS_BOOTSTRAP_SERVER=" + address}}
}

// Result is what a command left behind.
type Result struct {
	Code           int
	Stdout, Stderr string
}

var word = regexp.MustCompile(`'[^']*'|\S+`)

// Run runs a line without the leading "kaas". Single quotes group words.
func (s *Shell) Run(line string) Result {
	args := word.FindAllString(line, -1)
	for i := range args {
		args[i] = strings.Trim(args[i], "'")
	}
	var stdout, stderr strings.Builder
	code := cli.Run(args, cli.Process{
		Environ: s.Environ, Stdin: strings.NewReader(s.Stdin), Stdout: &stdout, Stderr: &stderr, Version: "v1.2.3",
		ActAsBroker: func(*brokerconfig.Config) (zerolog.Logger, error) { return zerolog.Nop(), nil },
	})
	return Result{code, stdout.String(), stderr.String()}
}

// Matches looks for each text in the output, where any white space counts as one space. A text that
// begins with "!" must be absent.
func (r Result) Matches(code int, texts []string) bool {
	output := strings.Join(strings.Fields(r.Stdout+r.Stderr), " ")
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(output, text) == absent {
			return false
		}
	}
	return r.Code == code
}

// Expect runs a line once, and ends the test unless it has this exit code and prints these texts.
func (s *Shell) Expect(line string, code int, texts ...string) Result {
	s.t.Helper()
	return s.until(time.Now(), line, code, texts)
}

// Await is Expect for a read that may not show an earlier change yet: it repeats the line.
func (s *Shell) Await(line string, code int, texts ...string) Result {
	s.t.Helper()
	return s.until(time.Now().Add(awaitTimeout), line, code, texts)
}

func (s *Shell) until(deadline time.Time, line string, code int, texts []string) Result {
	s.t.Helper()
	for {
		r := s.Run(line)
		if r.Matches(code, texts) {
			s.t.Logf("$ kaas %s\n%s%s", line, r.Stdout, r.Stderr)
			return r
		}
		if !time.Now().Before(deadline) {
			s.t.Fatalf("kaas %s: want exit code %d and %q, got %d and\n%s%s", line, code, texts, r.Code, r.Stdout, r.Stderr)
		}
		time.Sleep(pollInterval)
	}
}
