package election

import (
	"fmt"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// view is the result of one listing of the directory.
type view struct {
	began         time.Time
	took          time.Duration
	controller    heartbeat           // the one of the highest epoch
	hasController bool                // there is such a heartbeat
	claimed       storage.Epoch       // of the highest claim, or noEpoch
	brokers       map[int32]heartbeat // by node, of the highest incarnation
	former        []heartbeat         // heartbeats that newer ones have replaced, to be removed
}

// read lists the heartbeats and the claims: two calls, however many brokers there are. The claims
// come last, so that the view includes a claim that was made while the heartbeats were listed.
// Otherwise this broker could see neither a controller nor that candidate, and claim above it.
func read(cluster *clusterdir.Dir, heartbeats *clusterdir.Subdir) (view, error) {
	v := view{began: time.Now(), brokers: map[int32]heartbeat{}}
	var entries []vfs.Entry
	err := heartbeats.Do(func(dir vfs.Dir) (err error) {
		entries, err = dir.List()
		return err
	})
	if err != nil {
		return view{}, fmt.Errorf("read the heartbeat files: %w", err)
	}
	for _, entry := range entries {
		s, ok := parseHeartbeat(entry.Name)
		switch {
		case !ok:
		case s.controller:
			v.controller = v.newest(v.controller, v.hasController, s)
			v.hasController = true
		default:
			known, found := v.brokers[s.node]
			v.brokers[s.node] = v.newest(known, found, s)
		}
	}
	claimed, found, err := cluster.Claimed()
	if err != nil {
		return view{}, err
	}
	if !found {
		claimed = noEpoch
	}
	v.claimed = claimed
	v.took = time.Since(v.began)
	return v, nil
}

// newest returns the newer of the heartbeats known and s, and adds the older one to v.former. If
// found is false, there is no known heartbeat yet, and it returns s.
func (v *view) newest(known heartbeat, found bool, s heartbeat) heartbeat {
	if !found {
		return s
	}
	if known.newer(s) {
		known, s = s, known
	}
	v.former = append(v.former, known)
	return s
}

// newer reports whether s replaces other. Both are heartbeats of one node, or both of controllers.
func (s heartbeat) newer(other heartbeat) bool {
	if s.epoch != other.epoch {
		return s.epoch > other.epoch
	}
	if s.incarnation != other.incarnation {
		return s.incarnation > other.incarnation
	}
	return s.count > other.count
}
