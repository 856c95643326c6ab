package journaled

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

var errPowerOff = errors.New("the machine has no power")

// broker is one engine on a machine of its own.
type broker struct {
	world   *world
	name    string
	engine  *storage.Engine
	clients []*fileserver.Client
	volumes map[string]*storage.Volume
	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup

	// world.mu guards the rest.
	leads   [partitions]*leadership
	started bool // its file calls go into the script
	gated   bool // and wait for the scheduler
	dead    bool
	running int   // unfinished programs
	full    bool  // calls that need space fail with ENOSPC
	free    int64 // reported free space; 0 is plenty
}

// broker starts an engine with its journal enabled.
func (w *world) broker(name string) *broker {
	b := &broker{world: w, name: name, volumes: map[string]*storage.Volume{}}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	options := w.options
	options.Logger = zerolog.New(b).Level(zerolog.InfoLevel)
	var err error
	if b.engine, err = storage.NewEngine(options); err != nil {
		panic(err) // only a meter provider can fail
	}
	for _, volume := range []string{firstVolume, secondVolume} {
		client := w.servers[volume].Client(name)
		disk := faultfs.NewFault(client.Process(name), func(op vfs.Op) error { return b.hook(volume, op) })
		b.clients = append(b.clients, client)
		b.volumes[volume], err = storage.OpenVolume(sizedFS{disk, b}, storage.VolumeOptions{ClusterID: "c", ID: volume, Slots: w.slots})
		if err != nil {
			panic(err) // faults begin below
		}
	}
	b.engine.EnableJournal(name)
	w.mu.Lock()
	defer w.mu.Unlock()
	b.started, b.gated = true, !w.ending
	w.brokers = append(w.brokers, b)
	return b
}

// sizedFS reports the free space that the test has set.
type sizedFS struct {
	vfs.FS
	broker *broker
}

func (s sizedFS) Usage() (vfs.Usage, error) {
	usage, err := s.FS.Usage()
	s.broker.world.mu.Lock()
	defer s.broker.world.mu.Unlock()
	if s.broker.free > 0 {
		usage.Free = s.broker.free
	}
	return usage, err
}

// waits reports whether a call is a scheduling point. The engine handles a volume's own files under
// a mutex, and synctest cannot wait for a goroutine that is blocked on one.
func waits(op vfs.Op) bool {
	switch op.Kind {
	case vfs.OpUsage, vfs.OpStat, vfs.OpSize, vfs.OpCloseClaim, vfs.OpCloseDir, vfs.OpCloseFile:
		return false
	case vfs.OpOpenDir:
		return op.Path != "." || op.Name != ""
	default:
		return !strings.Contains(op.Name, ".kaas-")
	}
}

func (b *broker) hook(volume string, op vfs.Op) error {
	w := b.world
	w.mu.Lock()
	started, gated, dead := b.started, b.gated, b.dead
	if gated && op.After && op.Err == nil && isJournalFile(op.Name) {
		switch op.Kind {
		case vfs.OpWriteAt, vfs.OpWriteVec:
			w.counts.journalWrites++
		case vfs.OpRemove:
			if strings.Contains(op.Path, "/"+b.name+".") {
				w.counts.trims++
			} else {
				w.counts.sweeps++
			}
		default:
		}
	}
	w.mu.Unlock()
	switch {
	case dead:
		return errPowerOff
	case !started || !waits(op):
		return nil
	case !op.After && !gated:
		b.change(func() { w.script = append(w.script, &call{broker: b, volume: volume, op: op}) })
	case !op.After:
		return w.await(&call{broker: b, volume: volume, op: op})
	case op.Err != nil && op.Kind != vfs.OpReadAt:
		w.notef("    %v", op.Err)
	}
	return nil
}

// refusalLocked is the error of a call on a full volume. A write gets halfway.
func (b *broker) refusalLocked(c *call) error {
	if !b.full {
		return nil
	}
	switch c.op.Kind {
	case vfs.OpMkdir, vfs.OpCreate:
		return syscall.ENOSPC
	case vfs.OpWriteAt, vfs.OpWriteVec:
		return vfs.ErrShortWrite{N: c.op.Size / 2, Err: syscall.ENOSPC}
	default:
		return nil
	}
}

// Write puts the engine's log into the script.
func (b *broker) Write(line []byte) (int, error) {
	b.world.notef("    %s logs %s", b.name, bytes.TrimSpace(line))
	if bytes.Contains(line, []byte("recovered records from the journal")) && b.name != lastBroker {
		b.change(func() { b.world.counts.replays++ })
	}
	if bytes.Contains(line, []byte("journal is damaged")) {
		b.change(func() { b.world.reportsDamage = true })
	}
	return len(line), nil
}

// change runs f under the world's mutex.
func (b *broker) change(f func()) {
	b.world.mu.Lock()
	defer b.world.mu.Unlock()
	f()
}

func (b *broker) lead(number int) (l *leadership) {
	b.change(func() { l = b.leads[number] })
	return l
}

// start runs a program in the background. Each step waits for the scheduler.
func (b *broker) start(steps ...step) {
	b.background(func() {
		for _, s := range steps {
			if b.world.await(&call{broker: b, step: s.name}) != nil {
				return
			}
			if err := s.run(b); err != nil {
				b.world.notef("    %s: %s fails: %v", b.name, s.name, err)
			}
		}
	})
}

func (b *broker) background(f func()) {
	b.change(func() { b.running++ })
	b.work.Go(func() {
		defer b.change(func() { b.running-- })
		f()
	})
}

// powerOff ends the broker and loses its page cache, except for what survives selects.
func (b *broker) powerOff(survives func(fileserver.Change) bool) {
	w := b.world
	var wasDead bool
	b.change(func() { wasDead, b.dead = b.dead, true })
	if wasDead {
		return
	}
	w.notef("%s loses power", b.name)
	for _, client := range b.clients {
		client.PowerOff(survives)
	}
	b.change(func() {
		w.waiting = slices.DeleteFunc(w.waiting, func(c *call) bool {
			if c.broker == b {
				c.turn <- errPowerOff
			}
			return c.broker == b
		})
	})
	b.cancel()
	b.work.Go(func() { _ = b.engine.Close() })
}

// failWriteBack loses unsynced writes of a broker that keeps running.
func (b *broker) failWriteBack(fails func(fileserver.Change) bool) {
	b.world.notef("write-back fails on %s", b.name)
	for _, client := range b.clients {
		client.FailWriteBack(fails)
	}
}

func isJournalFile(name string) bool {
	return strings.HasSuffix(name, ".journal") && name != storage.JournalDir
}
