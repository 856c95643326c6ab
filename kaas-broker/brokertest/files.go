package brokertest

import (
	"sync"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// fileHooks stands between the broker and its files.
type fileHooks struct {
	mutex sync.RWMutex
	hook  vfs.Hook
}

func (f *fileHooks) wrap(fs vfs.FS) vfs.FS { return faultfs.NewFault(fs, f.call) }

func (f *fileHooks) set(hook vfs.Hook) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.hook = hook
}

func (f *fileHooks) call(op vfs.Op) error {
	f.mutex.RLock()
	hook := f.hook
	f.mutex.RUnlock()
	if hook == nil {
		return nil
	}
	return hook(op)
}

// HookFiles calls hook before and after each file operation of the broker from now on. If the hook
// returns an error before an operation, the operation fails with it and has no effect; see
// [vfs.Hook]. It replaces an earlier hook, and nil removes it. The hook must not call the broker.
// If it panics, the test fails.
//
// Records are written with [vfs.OpWriteVec], small files with [vfs.OpWriteAt], and both are made
// durable with [vfs.OpSync]. This hook fails every sync:
//
//	broker.HookFiles(func(op vfs.Op) error {
//		if op.Kind == vfs.OpSync && !op.After {
//			return syscall.EIO
//		}
//		return nil
//	})
//
// [FullDisk] is a hook for the most common failure.
func (b *Broker) HookFiles(hook vfs.Hook) {
	guard := b.guardHook("HookFiles")
	b.files.set(func(op vfs.Op) (err error) {
		if hook != nil {
			guard(func() { err = hook(op) })
		}
		return err
	})
	b.untilTestEnds(func() { b.files.set(nil) })
}

// FullDisk is a hook for HookFiles that refuses all writes of records until it is replaced. Reads
// still work. Producers get KAFKA_STORAGE_ERROR, which clients retry. Small files, such as those of
// new topics, can still be written, because on a real disk the broker keeps a reserve for them.
func FullDisk() vfs.Hook {
	return func(op vfs.Op) error {
		if !op.After && (op.Kind == vfs.OpWriteVec || op.Kind == vfs.OpExtend) {
			return syscall.ENOSPC
		}
		return nil
	}
}
