package simulation

import (
	"strings"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// volumes are what topics lie on, each with a file server of its own. The first is that of the data
// directory, which holds the cluster directory, too.
var volumes = [...]string{assignment.DefaultVolume, "bulk", "premium"}

const dataDir = "/in-memory"

// pathOf is the path of a volume, under which clients know it.
func pathOf(volume string) string {
	if volume == assignment.DefaultVolume {
		return dataDir
	}
	return "/vols/" + volume
}

// logDirs is the configuration of those beside the data directory.
func logDirs() string {
	var all []string
	for _, volume := range volumes[1:] {
		all = append(all, volume+"="+pathOf(volume))
	}
	return strings.Join(all, ",")
}

// mount is a volume as one process has it. Several troubles may disturb it at a time.
type mount struct {
	process *process
	volume  string
	client  *fileserver.Client
	files   vfs.FS

	// process.mu guards these.
	hung int           // troubles that hold its file calls
	open chan struct{} // closed when no trouble holds them any more; nil when none does
	full int           // troubles that leave no disk space on the volume
	slow time.Duration // that each file call takes longer
	caps int           // frozen clients that block its calls on the cluster directory

	failing Kind // ReadOnly, FailWrites or empty
}

func newMount(p *process, volume string) *mount {
	client := p.cluster.servers[volume].Client(p.name)
	return &mount{process: p, volume: volume, client: client, files: client.Process(p.name)}
}

// openVolume opens one beside the data directory.
func (p *process) openVolume(v config.Volume) (vfs.FS, error) {
	m := p.mounts[v.Name]
	if err := m.call(vfs.Op{Kind: vfs.OpOpenDir, Path: "."}); err != nil {
		return nil, err
	}
	return m.opened(), nil
}

func (m *mount) opened() vfs.FS { return vfs.NewFault(m.files, m.call) }

// call is called before and after each operation of the file system.
func (m *mount) call(op vfs.Op) error {
	if !op.After {
		time.Sleep(m.delay(op))
	}
	m.process.cluster.journal.noteCall(op)
	m.process.noteIncarnation(op)
	if hook := m.process.onCall.Load(); hook != nil {
		(*hook)(op)
	}
	for {
		m.process.mu.Lock()
		held, killed, full, failing := m.open, m.process.killed, m.full > 0, m.failing
		evicted, blocked := m.process.evicted > 0, m.caps > 0 && isClusterDir(op.Path)
		m.process.mu.Unlock()
		switch {
		case killed:
			return errKilled
		case held != nil:
			<-held
		case blocked && !op.After:
			time.Sleep(blockedPoll)
		case evicted && !op.After:
			return syscall.ENOENT
		case full && !op.After && needsSpace(op.Kind):
			return syscall.ENOSPC
		default:
			return failing.writeError(op)
		}
	}
}

// blockedPoll is how often a call that waits for a frozen client is tried again.
const blockedPoll = 100 * time.Millisecond

// isClusterDir reports whether every broker uses a directory, and so has capabilities for it.
func isClusterDir(path string) bool {
	return path == config.ClusterName || path == config.ClusterName+"/signs"
}

func (m *mount) blockClusterDir(blocked bool) {
	m.process.mu.Lock()
	defer m.process.mu.Unlock()
	if blocked {
		m.caps++
	} else {
		m.caps--
	}
}

func needsSpace(kind vfs.OpKind) bool {
	switch kind {
	case vfs.OpMkdir, vfs.OpCreate, vfs.OpWriteAt, vfs.OpWriteVec, vfs.OpExtend:
		return true
	default:
		return false
	}
}

// delay is how long a call takes. It depends on the moment and the call and not on the order of
// goroutines.
func (m *mount) delay(op vfs.Op) time.Duration {
	m.process.mu.Lock()
	slow := m.slow
	m.process.mu.Unlock()
	below := 500*time.Microsecond + slow/4
	switch op.Kind {
	case vfs.OpCloseClaim, vfs.OpCloseDir, vfs.OpCloseFile, vfs.OpSize, vfs.OpReadAt:
		return slow / 16
	case vfs.OpSync, vfs.OpSyncDir:
		below = 2*time.Millisecond + slow
	default:
	}
	return m.process.cluster.chance(below, m.process.name, m.volume, op.Path, op.Name)
}

// hold stops or restores the file calls.
func (m *mount) hold(held bool) {
	m.process.mu.Lock()
	defer m.process.mu.Unlock()
	if held {
		if m.hung++; m.open == nil && !m.process.killed {
			m.open = make(chan struct{})
		}
		return
	}
	if m.hung--; m.hung == 0 {
		m.releaseLocked()
	}
}

func (m *mount) releaseLocked() {
	if m.open != nil {
		close(m.open)
		m.open = nil
	}
}

func (m *mount) fill(full bool) {
	m.process.mu.Lock()
	defer m.process.mu.Unlock()
	if full {
		m.full++
	} else {
		m.full--
	}
}

func (m *mount) slowFor(d time.Duration) {
	by := m.process.cluster.chance(500*time.Millisecond, m.process.name)
	m.slowDown(by)
	time.Sleep(d)
	m.slowDown(-by)
}

func (m *mount) slowDown(by time.Duration) {
	m.process.mu.Lock()
	defer m.process.mu.Unlock()
	m.slow += by
}

// mounts are a volume as all brokers have it at this moment.
func (c *Cluster) mounts(volume string) (all []*mount) {
	for _, p := range c.processes() {
		all = append(all, p.mounts[volume])
	}
	return all
}
