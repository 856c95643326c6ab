package storagecheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// pollInterval is how often a mailbox looks for a file. Every duration is measured within one
// side, so polling distorts none.
const pollInterval = 20 * time.Millisecond

// messageLimit bounds a message in bytes: a reply lists some thousand acknowledgements.
const messageLimit = 16 << 20

// mailbox carries the taker's requests and the holder's replies, as files. No name is used twice,
// because a client may cache the lookup of a name.
type mailbox struct {
	dir     vfs.Dir
	number  int
	timeout time.Duration
}

// Operations of a request.
const (
	opHello  = "hello"
	opProbe  = "trial"
	opRace   = "race"
	opClaim  = "claim"
	opCheck  = "check"
	opParent = "parent"
	opWrite  = "write"
	opLead   = "lead"
	opQuit   = "quit"
)

type request struct {
	Op      string        `json:"op"`
	Name    string        `json:"name,omitempty"`
	From    int           `json:"from,omitempty"`
	Count   int           `json:"count,omitempty"`
	Freeze  time.Duration `json:"freeze,omitempty"`
	Verdict string        `json:"verdict,omitempty"`
}

type reply struct {
	Error    string           `json:"error,omitempty"`
	Unlinked bool             `json:"unlinked,omitempty"` // the error is that the claim is gone
	Fenced   bool             `json:"fenced,omitempty"`   // the error is a fence
	Unsafe   bool             `json:"unsafe,omitempty"`   // the error is evidence of a possible loss
	Warning  string           `json:"warning,omitempty"`  // of directory delegations
	Took     time.Duration    `json:"took"`
	Side     sideInfo         `json:"side,omitzero"`
	Names    []string         `json:"names,omitempty"`
	Acked    map[int64]string `json:"acked,omitempty"` // value by offset
}

func (r reply) err() error {
	switch {
	case r.Unsafe:
		return unsafef("%s", r.Error)
	case r.Error != "":
		return errors.New(r.Error)
	}
	return nil
}

func requestName(number int) string { return fmt.Sprintf("request.%04d", number) }
func replyName(number int) string   { return fmt.Sprintf("reply.%04d", number) }

// send gives the holder a request and returns how to get the reply.
func (m *mailbox) send(r request) (receive func(ctx context.Context) (reply, error), err error) {
	m.number++
	number := m.number
	if err := put(m.dir, requestName(number), r); err != nil {
		return nil, err
	}
	return func(ctx context.Context) (answer reply, err error) {
		ctx, cancel := context.WithTimeoutCause(ctx, m.timeout, fmt.Errorf("the holder has not answered %q within %v", r.Op, m.timeout))
		defer cancel()
		err = take(ctx, m.dir, replyName(number), &answer)
		return answer, err
	}, nil
}

// ask sends a request and waits for the reply.
func (m *mailbox) ask(ctx context.Context, r request) (reply, error) {
	receive, err := m.send(r)
	if err != nil {
		return reply{}, err
	}
	return receive(ctx)
}

// do is ask for a request that must succeed.
func (m *mailbox) do(ctx context.Context, r request) (reply, error) {
	answer, err := m.ask(ctx, r)
	return answer, errors.Join(err, answer.err())
}

// next waits for the next request.
func (m *mailbox) next(ctx context.Context) (r request, err error) {
	m.number++
	ctx, cancel := context.WithTimeoutCause(ctx, m.timeout, fmt.Errorf("no request from the taker for %v", m.timeout))
	defer cancel()
	err = take(ctx, m.dir, requestName(m.number), &r)
	return r, err
}

// answer replies to the latest request.
func (m *mailbox) answer(r reply) error { return put(m.dir, replyName(m.number), r) }

func put(dir vfs.Dir, name string, message any) error {
	data, err := json.Marshal(message)
	if err != nil {
		return fmt.Errorf("encode %s: %w", name, err)
	}
	return vfs.WriteFileAtomic(dir, name, data)
}

// take waits until the file can be read whole. It may be listed earlier than that.
func take(ctx context.Context, dir vfs.Dir, name string, message any) error {
	return until(ctx, func() (bool, error) {
		found, err := listed(dir, name)
		if err != nil || !found {
			return false, err
		}
		data, err := vfs.ReadFile(dir, name, messageLimit)
		if vfs.IsGone(err) || err == nil && !json.Valid(data) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		return true, json.Unmarshal(data, message)
	})
}

// until calls done at intervals until it is true, fails, or ctx ends.
func until(ctx context.Context, done func() (bool, error)) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func listed(dir vfs.Dir, name string) (bool, error) {
	entries, err := dir.List()
	return slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name }), err
}
