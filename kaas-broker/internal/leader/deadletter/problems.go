package deadletter

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

const (
	// dropListedFor is how long a group's last drop is a problem.
	dropListedFor = 10 * time.Minute
	// longWait is longer than a failover of the topic's leader. A wait without an attempt for that long
	// has ended with its share-partition.
	longWait = 30 * time.Second
)

type sharePartition struct {
	group  string
	source share.Partition
}

type trouble struct {
	topic       string
	reason      error
	first, last time.Time
}

// troubles remembers drops and failed attempts. The zero value is ready to use.
type troubles struct {
	mu    sync.Mutex
	drops map[string]trouble // by group
	waits map[sharePartition]trouble
}

func (t *troubles) noteDrop(r *Request, reason error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.drops == nil {
		t.drops = map[string]trouble{}
	}
	t.drops[r.Group] = trouble{topic: r.Settings.Topic, reason: reason, last: time.Now()}
}

// noteAttempt reports whether a wait has begun.
func (t *troubles) noteAttempt(r *Request, err error, advanced bool) (began bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key, now := sharePartition{r.Group, r.Source}, time.Now()
	if err == nil || advanced {
		delete(t.waits, key)
		return false
	}
	wait, known := t.waits[key]
	if !known {
		wait.first = now
	}
	if t.waits == nil {
		t.waits = map[sharePartition]trouble{}
	}
	t.waits[key] = trouble{r.Settings.Topic, err, wait.first, now}
	return !known
}

// Problems lists recent drops and long waits. It must be called regularly, because it also forgets
// those that are over.
func (w *Writer) Problems() (all []declare.Problem) {
	t := &w.troubles
	t.mu.Lock()
	defer t.mu.Unlock()
	add := func(kind declare.ProblemKind, format, group string, of trouble) {
		p := declare.Problem{Kind: kind, Topic: of.topic, Message: fmt.Sprintf(format, group, of.topic, of.reason)}
		if errors.Is(of.reason, errTeam) {
			p.Topic = "" // or a group could put a condition on another team's KafkaTopic
		}
		all = append(all, p)
	}
	for group, drop := range t.drops {
		if time.Since(drop.last) >= dropListedFor {
			delete(t.drops, group)
		} else {
			add(declare.DeadLettersDropped, "share group %.255q has dropped records that its dead-letter topic %.255q could not take: %v", group, drop)
		}
	}
	for key, wait := range t.waits {
		if time.Since(wait.last) >= longWait {
			delete(t.waits, key)
		} else if wait.last.Sub(wait.first) >= longWait {
			add(declare.DeadLettersWaiting, "share group %.255q cannot write to its dead-letter topic %.255q, and stalls when too many records wait: %v", key.group, wait)
		}
	}
	return all
}
