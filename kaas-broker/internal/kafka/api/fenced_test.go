package api

import (
	"fmt"
	"io/fs"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// A process that another one has replaced returns retriable errors to its clients, not fatal ones.
func TestReplacedBrokerIsRetriable(t *testing.T) {
	err := fmt.Errorf("create topic orders: %w", clusterdir.ErrFenced)
	if code := codeOf(err); code != kerr.NotController.Code {
		t.Errorf("%v, want %v", kerr.ErrorForCode(code), kerr.NotController)
	}
}

func TestResignedControllerIsNoStorageError(t *testing.T) {
	failed := fmt.Errorf("%w: %w", assignment.ErrEnded, syscall.EIO)
	for cause, want := range map[error]*kerr.Error{assignment.ErrEnded: kerr.NotController, failed: kerr.KafkaStorageError} {
		for _, err := range []error{cause, fmt.Errorf("restore topic orders: %w", cause)} {
			if code := codeOf(err); code != want.Code {
				t.Errorf("%v: %v, want %v", err, kerr.ErrorForCode(code), want)
			}
		}
	}
}

// A client that asks for a partition that another broker leads is sent there. Any other code would
// reach the application.
func TestPartitionOfAnotherBrokerIsRetriable(t *testing.T) {
	err := fmt.Errorf("orders-0: %w", ownership.ErrElsewhere)
	if code := codeOf(err); code != kerr.NotLeaderForPartition.Code {
		t.Errorf("%v, want %v", kerr.ErrorForCode(code), kerr.NotLeaderForPartition)
	}
}

// A change of topics that a full volume refuses may be tried again.
func TestFailedFileCallIsRetriable(t *testing.T) {
	err := fmt.Errorf("create directories of topic orders: %w", &fs.PathError{Op: "mkdir", Path: "orders", Err: syscall.ENOSPC})
	if code := codeOf(err); code != kerr.KafkaStorageError.Code {
		t.Errorf("%v, want %v", kerr.ErrorForCode(code), kerr.KafkaStorageError)
	}
}
