package faultfs

import (
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// FailNth returns a hook that fails the nth call, counted from 1, for which match
// holds; calls before and after operations are both offered to it. A nil
// match stands for all calls before operations.
func FailNth(n int, match func(vfs.Op) bool, err error) vfs.Hook {
	var calls atomic.Int64
	return func(op vfs.Op) error {
		if match == nil && op.After || match != nil && !match(op) {
			return nil
		}
		if calls.Add(1) == int64(n) {
			return err
		}
		return nil
	}
}
