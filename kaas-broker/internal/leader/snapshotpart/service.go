package snapshotpart

import (
	"cmp"
	"context"
	"fmt"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Method has another broker's Participant take one step.
const Method peercall.Method[Request, Response] = "/kaas.snapshot.v1/step"

// Step is what the controller asks for.
type Step string

// The steps, in their order.
const (
	// Survey reports the leaderships, and why assigned partitions are offline. It needs no attempt.
	Survey Step = "survey"
	// Freeze stops the appends to all leaderships. Its value is the one that v0.0.10 knows.
	Freeze Step = "hold"
	// Release lets them go on, and reports the leaderships that were frozen. It fails if the
	// freeze has ended by itself.
	Release Step = "release"
	// Link links partitions for about a second. The controller repeats it until Response.Done.
	Link Step = "link"
	// Drop ends the attempt.
	Drop Step = "drop"
)

// Attempt identifies one try to make a snapshot.
type Attempt struct {
	ID string `json:"id"`
	// Epoch is the controller's, and Number counts its attempts.
	Epoch  int32 `json:"epoch"`
	Number int64 `json:"number"`
}

func (a Attempt) before(other Attempt) bool {
	return cmp.Or(cmp.Compare(a.Epoch, other.Epoch), cmp.Compare(a.Number, other.Number)) < 0
}

// Request is a call of the active controller. Brokers of different releases exchange it as JSON.
type Request struct {
	Step Step `json:"step"`
	// Node is the broker that is meant. Another one may have its address by now.
	Node    int32   `json:"node"`
	Attempt Attempt `json:"attempt"`
	// CallsPerSecond goes with Freeze, and limits this broker's file calls for links.
	CallsPerSecond int `json:"callsPerSecond,omitzero"`
	// Only goes with Freeze, and limits it to this topic and the coordinator partitions.
	Only uuid.UUID `json:"only,omitzero"`
	// Skip goes with Link, and lists frozen partitions that the snapshot does not need from this
	// broker.
	Skip []assignment.Key `json:"skip,omitempty"`
}

// Response answers a Request.
type Response struct {
	// Error says why the step has failed.
	Error string `json:"error,omitempty"`

	Leaderships []Leadership `json:"leaderships,omitempty"`
	Offline     []Offline    `json:"offline,omitempty"`

	// Linked counts the partitions so far. Once Done, Parts has this broker's part of the inventory by
	// volume, and Bytes the size of its files.
	Linked int                       `json:"linked,omitzero"`
	Done   bool                      `json:"done,omitzero"`
	Parts  map[string]snapshots.File `json:"parts,omitempty"`
	Bytes  int64                     `json:"bytes,omitzero"`
	// RemoteTopics, once Done, have records that are only in remote storage.
	RemoteTopics []string `json:"remoteTopics,omitempty"`
}

// Leadership is a partition that the broker leads.
type Leadership struct {
	Key      assignment.Key      `json:"key"`
	Epoch    int32               `json:"epoch"`
	Location assignment.Location `json:"home"`
}

// Offline is a partition that the broker cannot take over.
type Offline struct {
	Key    assignment.Key `json:"key"`
	Reason string         `json:"reason"`
}

// Route serves Method to the active controller. participant fails while the broker starts.
func Route(participant func() (*Participant, error)) peercall.Route {
	return Method.Serve(func(ctx context.Context, r Request) (Response, error) {
		p, err := participant()
		if err != nil {
			return Response{}, err
		}
		return p.Serve(ctx, r), nil
	})
}

// Serve takes one step.
func (p *Participant) Serve(ctx context.Context, r Request) (response Response) {
	var err error
	switch {
	case r.Node != p.options.Node:
		err = fmt.Errorf("its address leads to broker %d", p.options.Node)
	case r.Step == Survey:
		response = p.survey()
	case r.Step == Freeze:
		err = p.freeze(r)
	case r.Step == Release:
		response.Leaderships, err = p.release(r.Attempt)
	case r.Step == Link:
		response, err = p.link(ctx, r)
	case r.Step == Drop:
		p.drop(r.Attempt)
	default:
		err = fmt.Errorf("unknown step %q", r.Step)
	}
	if err != nil {
		return Response{Error: err.Error()}
	}
	return response
}
