package snapshot

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/snapshotpart"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

const (
	// idSeparator ends the id of the client's request in the id of an attempt. So the client
	// recognizes its snapshot after a change of the controller.
	idSeparator = "."
	// callsPerSecond limits the file calls of all brokers' links, to half of what a small file server
	// answers.
	callsPerSecond = 1500
	// callTimeout bounds the calls that touch no file.
	callTimeout = 3 * time.Second
	// fileTimeout bounds one step on the volumes, and one call for links.
	fileTimeout = 5 * time.Minute
)

// attempt is one try to make a snapshot or a clone.
type attempt struct {
	*Manager

	creation *creation
	try      int
	id       snapshotpart.Attempt
	only     uuid.UUID // the one topic that a clone needs, or uuid.Nil

	// Set by awaitLeaders.
	online  []*storage.Volume
	brokers []assignment.Broker     // that lead partitions
	offline map[assignment.Key]bool // what an incomplete snapshot may lack

	watch spaceWatch // set before the first link

	// Set by cut, as of the instant.
	instant    time.Time
	assignment *assignment.Assignment
	policy     *policy.Policy
	frozen     reports
	chosen     map[assignment.Key]leadership
	missing    []string
}

func (m *Manager) attempt(ctx, term context.Context, c *creation, try int) error {
	m.attempts++
	a := &attempt{Manager: m, creation: c, try: try, id: snapshotpart.Attempt{
		ID: c.Request + idSeparator + snapshots.NewID(), Epoch: m.Assignments.Current().Epoch, Number: m.attempts,
	}}
	m.setAttemptID(a.id.ID)
	defer m.requestSweep()
	defer m.setAttemptID("")
	if c.clone != nil {
		return a.clone(ctx, *c.clone)
	}
	err := a.snapshot(ctx)
	if err == nil && len(a.watch) > 0 {
		m.watches.Go(func() { a.watchPublished(term) })
	}
	return err
}

func (a *attempt) snapshot(ctx context.Context) error {
	if request := a.creation.Import; request != nil {
		return a.publishImport(ctx, *request)
	}
	parts, err := a.capture(ctx)
	if err != nil {
		return err
	}
	return a.publish(ctx, parts)
}

// capture fills the attempt's directories, and returns each broker's last response to Link.
func (a *attempt) capture(ctx context.Context) (parts reports, _ error) {
	a.online = a.volumes()
	if err := a.measureSpace(ctx); err != nil { // first, because leaders may change meanwhile
		return nil, err
	}
	if err := a.awaitLeaders(ctx); err != nil {
		return nil, err
	}
	if err := a.prepare(ctx); err != nil {
		return nil, err
	}
	err := a.watched(ctx, func(ctx context.Context) (err error) {
		parts, err = a.cutAndLink(ctx)
		return err
	})
	return parts, err
}

func (m *Manager) setAttemptID(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.attemptID = id
}

func (m *Manager) currentAttemptID() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.attemptID
}

// reportf tells polling clients what is being done.
func (a *attempt) reportf(format string, arguments ...any) {
	activity := fmt.Sprintf(format, arguments...)
	if a.try > 1 {
		activity += fmt.Sprintf(", attempt %d of %d", a.try, maxAttempts)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.creation.activity != "" { // an abandoned call may report after the end
		a.creation.activity = activity
	}
}

// onRoots runs a step on the volumes that were online when the attempt began.
func (a *attempt) onRoots(ctx context.Context, work func(snapshots.Roots) error) error {
	ctx, cancel := context.WithTimeout(ctx, fileTimeout)
	defer cancel()
	return a.inTurn(ctx, a.online, work)
}

func (a *attempt) prepare(ctx context.Context) error {
	a.reportf("creating its directories")
	partitions := map[string]int{}
	for _, l := range a.chosen {
		partitions[l.Location.Volume]++
	}
	return a.onRoots(ctx, func(roots snapshots.Roots) error {
		for _, v := range a.online {
			d, err := a.demandOn(ctx, v)
			if err == nil {
				err = a.admit(v, d, partitions[v.ID()])
			}
			if err != nil {
				return err
			}
		}
		return roots.Prepare(a.id.ID)
	})
}

// demandOn counts a live topic twice, because its clone is made from a temporary snapshot.
func (a *attempt) demandOn(ctx context.Context, v *storage.Volume) (demand, error) {
	row, isClone := a.Assignments.Current().Topic(a.only)
	if !isClone || !a.chargesLinks(v) {
		return snapshotDemand(v), nil
	}
	size, err := topicdir.Size(ctx, v, topicdir.Topic{Name: row.Name, ID: row.ID, Partitions: int32(len(row.Partitions))})
	return demand{what: "the clone", linked: 2 * size}, err
}

// cutAndLink returns each broker's last response to Link.
func (a *attempt) cutAndLink(ctx context.Context) (reports, error) {
	defer func() {
		// After a failed freeze this lets the appends go on. A broker that misses it times out.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), snapshotpart.MaxFreeze)
		defer cancel()
		_, _ = a.askAll(ctx, a.brokers, snapshotpart.Request{Step: snapshotpart.Drop, Attempt: a.id})
	}()
	if err := a.cut(ctx); err != nil {
		return nil, err
	}
	return a.link(ctx)
}

// cut finds the instant. No broker is released before all are frozen, so no append in the snapshot
// can depend on one that it lacks.
func (a *attempt) cut(ctx context.Context) (err error) {
	freezing, cancel := context.WithTimeout(ctx, snapshotpart.MaxFreeze)
	defer cancel()
	freeze := snapshotpart.Request{Step: snapshotpart.Freeze, Attempt: a.id, Only: a.only, CallsPerSecond: max(callsPerSecond/max(len(a.brokers), 1), 1)}
	if _, failures := a.askAll(freezing, a.brokers, freeze); len(failures) > 0 {
		return failures.first()
	}
	// The assignment names a policy, so it is read first.
	a.assignment = a.Assignments.Current()
	a.policy, a.instant = a.Policies.Current(), a.earlier()
	releasing, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var failures failures
	a.frozen, failures = a.askAll(releasing, a.brokers, snapshotpart.Request{Step: snapshotpart.Release, Attempt: a.id})
	if len(failures) > 0 {
		return failures.first()
	}
	var lacking []partition
	a.chosen, lacking = a.choose(a.assignment, a.frozen)
	for _, p := range lacking {
		if !a.offline[p.key] {
			return fmt.Errorf("partition %s had no leader at the instant", p.name)
		}
		a.missing = append(a.missing, p.name)
	}
	return nil
}

// link stops all brokers when one fails.
func (a *attempt) link(ctx context.Context) (reports, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var mu sync.Mutex
	latest := reports{}
	progress := func(node int32, r snapshotpart.Response) {
		mu.Lock()
		defer mu.Unlock()
		latest[node] = r
		left := len(a.chosen)
		for _, r := range latest {
			left -= r.Linked
		}
		a.reportf("linking, %d of %d partitions left", left, len(a.chosen))
	}
	var linking sync.WaitGroup
	for _, b := range a.brokers {
		progress(b.ID, snapshotpart.Response{})
		linking.Go(func() {
			if err := a.linkOn(ctx, b, progress); err != nil {
				cancel(err)
			}
		})
	}
	linking.Wait()
	return latest, context.Cause(ctx)
}

func (a *attempt) linkOn(ctx context.Context, b assignment.Broker, progress func(int32, snapshotpart.Response)) error {
	request := snapshotpart.Request{Step: snapshotpart.Link, Attempt: a.id}
	for _, l := range a.frozen[b.ID].Leaderships {
		if chosen, needed := a.chosen[l.Key]; !needed || chosen.node != b.ID {
			request.Skip = append(request.Skip, l.Key)
		}
	}
	for {
		calling, cancel := context.WithTimeout(ctx, fileTimeout)
		response, err := a.ask(calling, b, request)
		cancel()
		if err != nil {
			return err
		}
		progress(b.ID, response)
		if response.Done {
			return nil
		}
	}
}

func (a *attempt) publish(ctx context.Context, parts reports) error {
	a.reportf("writing its inventory")
	inventory := a.inventory(parts)
	err := a.onRoots(ctx, func(roots snapshots.Roots) (err error) {
		// Only this goroutine adds snapshots, but the request was checked against an earlier listing.
		list, err := a.read(ctx)
		_, exists := find(list, inventory.Name)
		if exists {
			// To remove the replacement would leave neither snapshot. The old one frees its links instead.
			a.watch = nil
		}
		if err == nil && !exists && len(list.Snapshots) >= snapshots.MaxCount {
			err = errTooMany()
		}
		if err != nil {
			return err
		}
		inventory.ClusterFiles, err = a.writeClusterFiles(ctx, roots[0].Dir)
		if err != nil {
			return err
		}
		for _, file := range inventory.ClusterFiles {
			inventory.Bytes += file.Size
		}
		// The time to keep it starts now, so that slow links do not use it up.
		inventory.Expires = a.later().Add(a.creation.Keep).UTC()
		return roots.Publish(inventory, a.creation.Replace)
	})
	if errors.Is(err, snapshots.ErrExists) {
		return errExists()
	}
	return err
}

func (a *attempt) inventory(parts reports) snapshots.Inventory {
	inventory := snapshots.Inventory{
		Name: a.creation.name, ID: a.id.ID, ClusterID: a.Stores.Cluster.ClusterID(), Created: a.instant.UTC(), Missing: a.missing,
		RemoteDeleteDelayMs: a.Config.RemoteStorage.DeleteDelay.Milliseconds(),
	}
	for _, row := range a.assignment.Topics() {
		if row.State == assignment.Live {
			inventory.Topics++
		}
	}
	for k := range a.chosen {
		if !k.IsSlot() {
			inventory.Partitions++
		}
	}
	for _, r := range parts {
		inventory.Bytes += r.Bytes
		inventory.RemoteTopics = append(inventory.RemoteTopics, r.RemoteTopics...)
	}
	slices.Sort(inventory.RemoteTopics)
	inventory.RemoteTopics = slices.Compact(inventory.RemoteTopics)
	for _, v := range a.online {
		volume := snapshots.Volume{Name: v.ID()}
		for _, node := range slices.Sorted(maps.Keys(parts)) {
			if part, has := parts[node].Parts[v.ID()]; has {
				volume.Parts = append(volume.Parts, part)
				inventory.Bytes += part.Size
			}
		}
		inventory.Volumes = append(inventory.Volumes, volume)
	}
	return inventory
}
