package sequence

import (
	"errors"
	"maps"
	"regexp"
	"strconv"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// What an operator reads in the output of kaas repair-volumes.
var (
	abortedLine = regexp.MustCompile(`aborted the transaction that was open from offset (\d+) \(producer (\d+)\)`)
	missingLine = regexp.MustCompile(`offsets \d+ to (\d+) are MISSING`)
	moveAdvice  = regexp.MustCompile(`move its directory .*off the volume`)
)

type backup struct {
	disk      *faultfs.Crash
	expected  map[int64]expectation
	next      int64
	following bool
	// diverged means that a rollback or a loss has left objects of another history in the store.
	diverged bool
}

func (w *world) takeBackup() {
	synctest.Wait()
	w.Log("backup")
	w.backup = backup{w.disk.PowerCut(faultfs.SurviveAll), maps.Clone(w.ledger.expected), w.ledger.next, w.following, w.backup.diverged}
	w.ledger.deleted = 0
}

// restore replaces the volume with the backup, runs kaas repair-volumes in each mode, and follows
// the advice of the last run.
func (w *world) restore(interrupted bool, modes ...repair.RemoteMode) {
	before, wasFollowing, last := w.ledger, w.following, modes[len(modes)-1]
	w.rollBack(last == repair.Recover)
	var output string
	for _, mode := range modes {
		if interrupted {
			w.interrupt(func() { w.repairVolumes(mode) })
		}
		output = w.repairVolumes(mode)
	}
	if last == repair.Recover && moveAdvice.MatchString(output) {
		if !w.backup.diverged {
			w.Fatal("an untouched backup is not recovered")
		}
		w.loseDirectory()
		w.ledger.expected, w.ledger.next = map[int64]expectation{}, 0
		output = w.repairVolumes(last)
	}
	w.take(false)
	if w.following = w.log.Following(); w.following && wasFollowing && w.oneIn(2) {
		w.catchUp()
		w.ledger = before
	} else {
		w.promote()
	}
	for _, match := range missingLine.FindAllStringSubmatch(output, -1) {
		w.moveLogStart(w.number(match[1]) + 1) // the ledger must know these records as deleted already
	}
	w.backup.diverged = w.backup.diverged || last == repair.Adopt
	w.takeBackup()
}

// rollBack expects the records of the backup, and after a recovery all that were uploaded.
func (w *world) rollBack(recovers bool) {
	l, uploaded := &w.ledger, w.log.Tiers().TieredEnd
	latest := l.expected
	l.expected, l.next = maps.Clone(w.backup.expected), w.backup.next
	for offset, e := range latest {
		if recovers && offset < uploaded {
			if l.expected[offset] = e; !e.mayBeGone {
				l.next = max(l.next, offset+1)
			}
		}
	}
	if w.config.Remote.Enabled {
		l.deleteBelow(l.deleted)
	}
	w.disk, w.following = w.backup.disk.PowerCut(faultfs.SurviveAll), w.backup.following
	w.boot(w.disk)
}

func (w *world) repairVolumes(mode repair.RemoteMode) (output string) {
	dir, err := vfs.NewMem(0).OpenDir(".")
	must.Succeed(w.T, err)
	topics, err := assignment.Open(dir, assignment.Options{Epoch: 1})
	must.Succeed(w.T, err)
	defer topics.Close()
	row := &assignment.Topic{Name: topic.Name, ID: topic.ID, State: assignment.Live, Partitions: make([]assignment.Partition, 1)}
	if w.following {
		row.Mirror = assignment.Mirror{Name: "source", State: assignment.Following}
	}
	topics.Tell(func(d *assignment.Draft) { d.Put(row) })
	err = repair.Run(w.Context(), repair.Options{
		Assignments: topics, Volumes: map[string]*storage.Volume{assignment.DefaultVolume: w.volume}, Engine: w.engine, Floor: epochFloor,
		ClusterID: clusterID, Remote: repair.Remote{Mode: mode, Store: w.store},
		Config: func(map[string]string) (storage.Config, error) { return w.config, nil },
		Report: func(line string) { output += line + "\n" },
	})
	synctest.Wait()
	w.Logf("repair-volumes %s:\n%s", mode, output)
	if incomplete := missingLine.MatchString(output) || mode == repair.Recover && moveAdvice.MatchString(output); !incomplete {
		must.Succeed(w.T, err)
	} else if !errors.Is(err, repair.ErrIncomplete) {
		w.Fatalf("an incomplete repair returns %v", err)
	}
	for _, match := range abortedLine.FindAllStringSubmatch(output, -1) {
		w.ledger.reportAborted(w.number(match[2]), w.number(match[1]), endless)
	}
	return output
}

func (w *world) number(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	must.Succeed(w.T, err)
	return n
}
