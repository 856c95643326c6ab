package restic

import (
	"bytes"
	"regexp"
	"sync"
)

// Finding is what restic's messages prove about a repository. Its exit code and its summary prove
// nothing: restic also calls a repository damaged if it could not download a file.
type Finding int

const (
	// NoFinding says nothing about the repository.
	NoFinding Finding = iota
	// Missing means that a pack or a blob is not there. Without a lock, a prune can be the reason.
	Missing
	// Corrupt means that restic has read a whole file or blob, and that its content or size is wrong.
	Corrupt
)

var (
	corrupt = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`ciphertext verification failed|(Pack|Blob) ID does not match|unexpected pack id|` +
			`unexpected file size|invalid data returned|wrong data returned`)
	})
	missing = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`pack [0-9a-f]+: does not exist|[0-9a-f]{8,}>? not found in (the )?(repository|index)`)
	})
	// A later try of these may have succeeded, or the data has not arrived whole.
	transient = regexp.MustCompile(`retrying after|partial download`)
	// After a failed listing, restic reports each pack that it has not seen as missing.
	failedListing = regexp.MustCompile(`List\(\w+\)`)
	// restic snapshots leaves out a backup that it cannot load, and succeeds.
	skippedBackup = regexp.MustCompile(`(could not|failed to) load snapshot`)
	gone          = regexp.MustCompile(`no such file|key does not exist|snapshot/[0-9a-f]+> does not exist|\b404\b`)
)

// findings reads all of restic's standard error, line by line.
type findings struct {
	partial                         []byte
	first                           string
	corrupt, missing, failedListing bool
	// unlisted is set if restic has left out a backup that is neither damaged nor removed.
	unlisted bool
}

func (f *findings) Write(p []byte) (int, error) {
	for line := range bytes.Lines(p) {
		if len(f.partial) < maxTailBytes {
			f.partial = append(f.partial, line...)
		}
		if bytes.HasSuffix(line, []byte("\n")) {
			f.endLine()
		}
	}
	return len(p), nil
}

func (f *findings) endLine() {
	line := f.partial
	f.partial = f.partial[:0]
	f.failedListing = f.failedListing || failedListing.Match(line)
	if f.first == "" {
		f.first = string(bytes.TrimSpace(line))
	}
	if transient.Match(line) {
		return
	}
	f.corrupt = f.corrupt || corrupt().Match(line)
	f.missing = f.missing || missing().Match(line)
	f.unlisted = f.unlisted || skippedBackup.Match(line) && !corrupt().Match(line) && !gone.Match(line)
}

func (f *findings) result() Finding {
	switch {
	case f.corrupt:
		return Corrupt
	case f.missing && !f.failedListing:
		return Missing
	default:
		return NoFinding
	}
}
