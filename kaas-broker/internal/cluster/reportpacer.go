package cluster

import (
	"sync/atomic"
	"time"
)

const (
	reportGapPerTakeover = 250 * time.Microsecond
	maxReportGap         = 500 * time.Millisecond // half of the heartbeat interval
	reportGapStep        = 5 * time.Millisecond
)

// reportPacer spaces reports out by the number of takeovers that are still to come. Each report
// makes the controller and every broker look at the waiting partitions, so one for each takeover would
// make a start or a failover quadratic. A drain moves few partitions at a time, and keeps its speed.
type reportPacer struct {
	notBefore atomic.Pointer[time.Time]
}

func (p *reportPacer) reported(waitingTakeovers int) {
	p.notBefore.Store(new(time.Now().Add(min(time.Duration(waitingTakeovers)*reportGapPerTakeover, maxReportGap))))
}

// wait returns when the next report is due, or when the last takeover has ended.
func (p *reportPacer) wait(takingOver func() bool) {
	for due := p.notBefore.Load(); due != nil && time.Now().Before(*due) && takingOver(); {
		time.Sleep(min(time.Until(*due), reportGapStep))
	}
}
