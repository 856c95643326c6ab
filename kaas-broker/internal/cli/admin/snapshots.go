package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	backoff "github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// maxControllerChanges is how many controllers may end during the creation of one snapshot.
	maxControllerChanges = 5
	// maxSnapshotPoll is the longest time between two requests for the progress of a snapshot.
	maxSnapshotPoll = 500 * time.Millisecond
)

var errNoSnapshots = errors.New("the active controller cannot make snapshots: it is not kaas")

// Snapshots lists the snapshots. The client's timeout bounds each request, and sizes may take many.
func (c *Client) Snapshots(ctx context.Context, query adminapi.SnapshotQuery) (adminapi.SnapshotList, error) {
	for controller := (&relay{client: c}); ; {
		if list, err := controller.snapshots(ctx, query); err != nil || !list.Measuring {
			return list, err
		}
	}
}

// CreateSnapshot returns when the snapshot is complete. It starts again if the active controller
// changes. The client's timeout bounds each request, and progress gets what is being done.
func (c *Client) CreateSnapshot(ctx context.Context, name string, o adminapi.CreateSnapshot, progress func(string)) (adminapi.Snapshot, error) {
	o.Request = uuid.NewString()
	controller := &relay{client: c}
	pause := backoff.Backoff{Initial: 10 * time.Millisecond, Max: maxSnapshotPoll}
	for starts := 0; ; {
		list, err := controller.snapshots(ctx, adminapi.SnapshotQuery{})
		if err != nil {
			return adminapi.Snapshot{}, err
		}
		done := slices.IndexFunc(list.Snapshots, func(s adminapi.Snapshot) bool { return s.Request == o.Request })
		own := slices.IndexFunc(list.Creations, func(c adminapi.SnapshotCreation) bool { return c.Request == o.Request })
		running := slices.IndexFunc(list.Creations, func(c adminapi.SnapshotCreation) bool { return c.Activity != "" })
		switch {
		case own >= 0 && own == running:
			progress(list.Creations[own].Activity)
		case done >= 0:
			return list.Snapshots[done], nil
		case own >= 0:
			err = errors.New(cmp.Or(list.Creations[own].Error, "it was deleted as soon as it was complete"))
		case running >= 0:
			progress(fmt.Sprintf("waiting for snapshot %s: %s", list.Creations[running].Name, list.Creations[running].Activity))
		case starts > maxControllerChanges:
			err = errors.New("the active controller keeps changing; see kaas status")
		default:
			starts++
			// An interrupted caller deletes the snapshot, which must not overtake this request.
			err = controller.ask(context.WithoutCancel(ctx), func(ctx context.Context, broker kmsg.Requestor) error {
				return requestSnapshotChange(ctx, broker, adminapi.SnapshotChange{Name: name, Create: &o})
			})
			if errors.Is(err, kerr.ReassignmentInProgress) { // another client was faster
				starts, err = starts-1, nil
			}
		}
		if err = cmp.Or(err, backoff.Sleep(ctx, pause.Next())); err != nil {
			return adminapi.Snapshot{}, err
		}
	}
}

// ChangeSnapshot deletes a snapshot, or makes the dry run of a change. With ifExists an unknown name is
// no error.
func (c *Client) ChangeSnapshot(ctx context.Context, change adminapi.SnapshotChange, ifExists bool) Outcome {
	outcome := Outcome{Name: "snapshot " + change.Name, Action: Deleted}
	if change.Create != nil {
		outcome.Action, change.Create.Request = Created, uuid.NewString()
	}
	broker, err := route.Any(ctx, c.raw)
	if err == nil {
		err = unlessKaas(retry(ctx, func() error { return requestSnapshotChange(ctx, broker, change) }), errNoSnapshots)
	}
	if ifExists && errors.Is(err, kerr.ResourceNotFound) {
		outcome.Action, err = Unchanged, nil
	}
	if err == nil && change.Create != nil && change.Create.Replace {
		var list adminapi.SnapshotList
		list, err = c.Snapshots(ctx, adminapi.SnapshotQuery{})
		for _, s := range list.Snapshots {
			if s.Name == change.Name {
				outcome.Changes = []Change{{Key: "snapshot of this name", From: new(cmp.Or(s.Error, "created "+s.Created.Format(time.RFC3339)))}}
			}
		}
	}
	if err == nil && change.Create != nil {
		c.warnOfGaps(ctx, &outcome, change.Create.AllowIncomplete)
	}
	outcome.finish(change.DryRun, err)
	return outcome
}

// warnOfGaps predicts what a snapshot would lack. A real one reports that itself.
func (c *Client) warnOfGaps(ctx context.Context, o *Outcome, allowIncomplete bool) {
	ctx, cancel := withPartOf(ctx, countTimeout)
	defer cancel()
	if allowIncomplete {
		topics, _ := c.adm.ListTopicsWithInternal(ctx)
		var offline []string
		topics.EachPartition(func(p kadm.PartitionDetail) {
			if p.Leader < 0 {
				offline = append(offline, partitionName(p.Topic, p.Partition))
			}
		})
		if len(offline) > 0 {
			o.warnf("%s would be incomplete: these partitions are offline: %s", o.Name, strings.Join(unique(offline), ", "))
		}
	}
	if _, tiered, _ := c.RemoteDeleteDelay(ctx); tiered {
		o.warnf("%s would lack the records of tiered topics that are only in remote storage", o.Name)
	}
}

func (r *relay) snapshots(ctx context.Context, query adminapi.SnapshotQuery) (list adminapi.SnapshotList, err error) {
	err = r.ask(ctx, func(ctx context.Context, broker kmsg.Requestor) error {
		list, err = route.Call(ctx, broker, adminapi.OpListSnapshots, query)
		return err
	})
	return list, unlessKaas(withCodeIfDenied(err), errNoSnapshots)
}

// changeSnapshot repeats a change for at most the client's timeout.
func (c *Client) changeSnapshot(ctx context.Context, change adminapi.SnapshotChange) error {
	err := (&relay{client: c}).ask(ctx, func(ctx context.Context, broker kmsg.Requestor) error {
		return requestSnapshotChange(ctx, broker, change)
	})
	return unlessKaas(err, errNoSnapshots)
}

func requestSnapshotChange(ctx context.Context, broker kmsg.Requestor, change adminapi.SnapshotChange) (err error) {
	if change.Create != nil {
		request := adminapi.SnapshotRequest[adminapi.CreateSnapshot]{Name: change.Name, Options: *change.Create, DryRun: change.DryRun}
		_, err = route.Call(ctx, broker, adminapi.OpCreateSnapshot, request)
	} else {
		request := adminapi.SnapshotRequest[adminapi.DeleteSnapshot]{Name: change.Name, Options: *change.Delete, DryRun: change.DryRun}
		_, err = route.Call(ctx, broker, adminapi.OpDeleteSnapshot, request)
	}
	return withCodeIfDenied(err)
}

func withCodeIfDenied(err error) error {
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return withCode(err)
	}
	return err
}
