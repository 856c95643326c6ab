package cli

import (
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"
)

// drillProgress shows what a drill is waiting for, below its notices. It is safe for concurrent use.
type drillProgress struct {
	process  *Process
	cmd      *cobra.Command
	activity atomic.Pointer[string]

	mu   sync.Mutex
	stop func() // nil after the end
}

func newDrillProgress(p *Process, cmd *cobra.Command) *drillProgress {
	d := &drillProgress{process: p, cmd: cmd}
	d.show("connecting")
	d.start()
	return d
}

func (d *drillProgress) start() {
	d.stop = showChangingProgress(d.process.Stderr, func() string { return d.cmd.CommandPath() + ": " + *d.activity.Load() })
}

func (d *drillProgress) show(activity string) { d.activity.Store(&activity) }

func (d *drillProgress) notice(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stop != nil {
		d.stop()
		d.process.notice(d.cmd)(text)
		d.start()
	}
}

func (d *drillProgress) end() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stop()
	d.stop = nil
}
