package session_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

// Three brokers, one of them with a real active.Controller. One dies, and the others take its
// partitions.
func TestClusterLosesABroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions = 30
		network := memnet.New()
		kept := &memoryStore{}
		unled := assignment.Partition{Assigned: assignment.NoBroker, Leader: assignment.NoBroker}
		orders := topic("orders", 0)
		orders.Partitions = slices.Repeat([]assignment.Partition{unled}, partitions)
		kept.current = assignment.With(assignment.Assignment{
			Version: assignment.Version{Epoch: 1, Generation: 1}, Controller: 1, Slots: []assignment.Partition{unled, unled},
			// The controller waits for the previously live brokers before it assigns partitions.
			Brokers: []assignment.Broker{{ID: 1, State: assignment.Alive}, {ID: 2, State: assignment.Alive}, {ID: 3, State: assignment.Alive}},
		}, []*assignment.Topic{orders})
		c := deskOf(kept.current)
		c.node, c.host = 1, network.Host("10.0.0.1")
		opened := active.New(active.Options{
			Node: 1, Assignments: kept, DirectoryHeartbeats: func() []active.DirectoryHeartbeat { return nil },
			Refuses: func(ctx context.Context, address string) bool {
				_, err := c.host.Dial(ctx, "tcp", address)
				return errors.Is(err, syscall.ECONNREFUSED)
			},
		})
		c.server.Open(opened, kept.Current, c.decided)
		start(t, opened.Run)
		listen(t, c, nil)
		start(t, newLeader(1, c.host, c).Run)
		start(t, newLeader(2, network.Host("10.0.0.2"), c).Run)
		third := network.Host("10.0.0.3")
		end := start(t, newLeader(3, third, c).Run)
		time.Sleep(5 * time.Second)
		if counts := kept.leaders(); counts[1]+counts[2]+counts[3] != partitions+2 || len(counts) != 3 {
			t.Fatalf("partitions by leader: %v", counts)
		}
		third.Kill()
		end()
		time.Sleep(100 * time.Millisecond)
		if counts := kept.leaders(); counts[1]+counts[2] != partitions+2 || len(counts) != 2 {
			t.Errorf("after 100 ms: %v", counts)
		}
	})
}

// newLeader is a broker that takes over its assigned partitions at once.
func newLeader(node int32, host *memnet.Host, c *controller) *session.Client {
	var mu sync.Mutex
	leads, changed := map[assignment.Key]int32{}, make(chan struct{}, 1)
	lead := func(key assignment.Key, p assignment.Partition) {
		_, does := leads[key]
		if shall := p.Assigned == node; shall && !does {
			leads[key] = p.Epoch + 1
		} else if !shall {
			delete(leads, key)
		}
	}
	o := session.ClientOptions{
		Hello:      active.Hello{Node: node, Incarnation: int64(node), Peer: fmt.Sprintf("10.0.0.%d:9094", node)},
		Controller: func() (session.Controller, bool) { return session.Controller{Node: 1, Address: c.address()}, true },
		Dial:       host.Dial,
		Server:     c.server,
		Apply: func(a *assignment.Assignment) {
			mu.Lock()
			defer mu.Unlock()
			for number, p := range a.Slots {
				lead(active.Slot(int32(number)), p)
			}
			for _, t := range a.Topics() {
				for number, p := range t.Partitions {
					lead(assignment.Key{Topic: t.ID, Partition: int32(number)}, p)
				}
			}
			select {
			case changed <- struct{}{}:
			default:
			}
		},
		ReportChanged: changed,
		Report: func() active.Report {
			mu.Lock()
			defer mu.Unlock()
			r := active.Report{Reached: true}
			for key, epoch := range leads {
				r.Led = append(r.Led, active.Led{Key: key, Epoch: epoch})
			}
			return r
		},
	}
	return session.NewClient(o)
}

// memoryStore keeps an assignment in memory.
type memoryStore struct {
	mu       sync.Mutex
	current  *assignment.Assignment
	watchers []chan<- struct{}
}

func (l *memoryStore) Current() *assignment.Assignment {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

func (l *memoryStore) Tell(edit func(*assignment.Draft)) *assignment.Assignment {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current = l.current.Edit(edit)
	for _, watcher := range l.watchers {
		select {
		case watcher <- struct{}{}:
		default:
		}
	}
	return l.current
}

func (l *memoryStore) Watch(ch chan<- struct{}) (stop func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.watchers = append(l.watchers, ch)
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.watchers = slices.DeleteFunc(l.watchers, func(c chan<- struct{}) bool { return c == ch })
	}
}

// leaders counts what each broker leads.
func (l *memoryStore) leaders() map[int32]int {
	a, counts := l.Current(), map[int32]int{}
	for _, p := range slices.Concat(a.Slots, a.Topics()[0].Partitions) {
		counts[p.Leader]++
	}
	return counts
}
