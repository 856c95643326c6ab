// Package restic runs the backup program restic, 0.14 or later, as a child process. The repository and
// its password come from restic's own environment variables.
package restic

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Invocation is one run of restic.
type Invocation struct {
	// Args begin with restic's command, such as "backup".
	Args []string
	// Environ has the form of os.Environ.
	Environ        []string
	Stdout, Stderr io.Writer
}

// Program runs restic until it exits, and stops it when ctx ends. An error means that restic did not
// start. Tests replace Exec with a fake.
type Program func(ctx context.Context, run Invocation) (exitCode int, err error)

// Client runs restic on the repository that its environment names.
type Client struct {
	// Program is Exec if nil.
	Program Program
	// Environ has the form of os.Environ.
	Environ []string
	// Warn gets the standard error of each run that succeeds and has any. It may be nil.
	Warn func(message string)
}

// Run runs one command of restic, and writes its output to stdout, which may be nil. If restic fails,
// the error is an *ExitError. If ctx has ended, the error is its cause.
func (c Client) Run(ctx context.Context, stdout io.Writer, args ...string) error {
	program := c.Program
	if program == nil {
		program = Exec
	}
	if stdout == nil {
		stdout = io.Discard
	}
	var stderr tail
	var found findings
	code, err := program(ctx, Invocation{Args: args, Environ: environOf(c.Environ), Stdout: stdout, Stderr: io.MultiWriter(&stderr, &found)})
	found.endLine()
	switch {
	case err == nil && code == 0 && args[0] == "snapshots" && found.unlisted:
		// The backup that is left out may be the newest, which decides who owns the others.
		return fmt.Errorf("restic snapshots could not list all backups: %s", c.redact(stderr.message()))
	case err == nil && code == 0:
		if message := c.redact(stderr.message()); message != "" && c.Warn != nil {
			c.Warn("restic " + args[0] + ": " + message)
		}
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return err
	default:
		return &ExitError{Command: args[0], Code: code, Message: c.redact(stderr.message()), First: c.redact(found.first), Finding: found.result()}
	}
}

// ownPrefix marks a variable that is only for restic, such as RESTIC_ENV_AWS_ACCESS_KEY_ID. A command
// that also opens the remote store needs that if the repository has other credentials.
const ownPrefix = "RESTIC_ENV_"

// environOf removes ownPrefix. If it occurs, the AWS keys without it are those of the remote store.
func environOf(environ []string) []string {
	var shared, own []string
	for _, entry := range environ {
		if variable, is := strings.CutPrefix(entry, ownPrefix); is {
			own = append(own, variable)
		} else {
			shared = append(shared, entry)
		}
	}
	shared = slices.DeleteFunc(shared, func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		isKey := name == "AWS_ACCESS_KEY_ID" || name == "AWS_SECRET_ACCESS_KEY" || name == "AWS_SESSION_TOKEN"
		return isKey && len(own) > 0 || slices.ContainsFunc(own, func(other string) bool { return strings.HasPrefix(other, name+"=") })
	})
	return append(shared, own...)
}

// Backup is what restic calls a snapshot. In kaas, that word means a snapshot of the cluster.
type Backup struct {
	// ID has 64 hexadecimal digits.
	ID    string    `json:"id"`
	Time  time.Time `json:"time"`
	Host  string    `json:"hostname"`
	Paths []string  `json:"paths"`
	Tags  []string  `json:"tags"`
}

// UnverifiedSuffix follows the host's name in a backup that kaas has not verified yet. A tag would
// not do, because restic's "latest" cannot exclude one.
const UnverifiedSuffix = ".unverified"

// Unverified reports whether the backup belongs to a run that is under way or has failed.
func (b Backup) Unverified() bool { return strings.HasSuffix(b.Host, UnverifiedSuffix) }

// ShortID is the form of the ID that restic prints.
func (b Backup) ShortID() string { return b.ID[:min(len(b.ID), 8)] }

// Backups lists the backups of a host, or of all hosts if host is empty. The oldest comes first. It
// takes no lock, so it also works during a prune and with read-only credentials.
func (c Client) Backups(ctx context.Context, host string) ([]Backup, error) {
	args := []string{"snapshots", "--json", "--no-lock"}
	if host != "" {
		args = append(args, "--host="+host)
	}
	var output bytes.Buffer
	if err := c.Run(ctx, &output, args...); err != nil {
		return nil, err
	}
	var all []Backup
	if err := json.Unmarshal(output.Bytes(), &all); err != nil {
		return nil, fmt.Errorf("read the output of restic snapshots: %w", err)
	}
	slices.SortStableFunc(all, func(a, b Backup) int { return a.Time.Compare(b.Time) })
	return all, nil
}
