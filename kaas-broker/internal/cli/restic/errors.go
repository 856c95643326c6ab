package restic

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
)

// exitInterrupted is restic's exit code after SIGINT or SIGTERM.
const exitInterrupted = 130

// ExitError means that restic has run and failed.
type ExitError struct {
	// Command is restic's, such as "backup".
	Command string
	// Code is the exit code, or -1 if a signal has killed restic.
	Code int
	// Message is the end of restic's standard error, in one line.
	Message string
	// First is the first line of its standard error, which usually has the cause.
	First string
	// Finding is what all of its standard error proves.
	Finding Finding
}

func (e *ExitError) Error() string {
	text := fmt.Sprintf("restic %s has failed with exit code %d", e.Command, e.Code)
	if meaning := e.meaning(); meaning != "" {
		text = fmt.Sprintf("restic %s has failed, because %s", e.Command, meaning)
	}
	if e.Message == "" {
		return text
	}
	return text + ": " + e.Message
}

// Locked reports whether another client's lock has made restic fail.
func (e *ExitError) Locked() bool {
	return e.Code == 11 || e.Code == 1 && strings.Contains(e.Message, "repository is already locked")
}

// meaning explains the exit code. Before 0.17, restic exits with 1 instead of 10 to 12.
func (e *ExitError) meaning() string {
	switch e.Code {
	case -1:
		return "it was killed, perhaps for lack of memory"
	case 3:
		return "it could not process all files"
	case 10:
		return `the repository does not exist (check RESTIC_REPOSITORY, or run "restic init")`
	case 11:
		return "another client has locked the repository"
	case 12:
		return "the repository's password is wrong"
	case exitInterrupted:
		return "it was interrupted"
	default:
		return ""
	}
}

const (
	maxTailBytes    = 16 << 10
	maxMessageLines = 6
)

// tail keeps the end of restic's standard error, which has a line for each file that fails.
type tail struct{ kept []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.kept = append(t.kept, p...)
	t.kept = t.kept[max(len(t.kept)-maxTailBytes, 0):]
	return len(p), nil
}

// message joins the last lines. With --json, restic writes some of them as JSON.
func (t *tail) message() string {
	var lines []string
	for line := range strings.Lines(string(t.kept)) {
		var event struct {
			Message string
			Error   struct{ Message string }
		}
		if json.Unmarshal([]byte(line), &event) == nil {
			line = cmp.Or(event.Message, event.Error.Message, line)
		}
		if line = strings.Join(strings.Fields(line), " "); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines[max(len(lines)-maxMessageLines, 0):], "; ")
}
