//go:build !linux

package protocol

import (
	"errors"
	"os"
)

// sendFile is not used here: sections are copied.
func (s *socket) sendFile(*watchdog, *os.File, int64, int64) (int64, error) {
	return 0, errors.ErrUnsupported
}

// peerState knows nothing here: a client that left is noticed by the next read or write.
func (s *socket) peerState() (reset, finished, drained bool) { return false, false, false }

// delivered cannot be known here.
func (s *socket) delivered() bool { return false }
