package fetchsession_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/fetchsession"
)

// idleLog never changes.
type idleLog struct{ subscribers int }

func (l *idleLog) OnChange(func()) func() {
	l.subscribers++
	return func() { l.subscribers-- }
}

func TestParkingKeepsOneSubscriptionForEachPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cache, log := fetchsession.New(1, memory), &idleLog{}
		var id, epoch int32
		begin := func(r fetchsession.Request) *fetchsession.Fetch {
			r.ID, r.Epoch = id, epoch
			epoch++
			f, err := cache.Begin(r)
			if err != nil {
				t.Fatal(err)
			}
			return f
		}
		fetch := func(r fetchsession.Request, read, subscribers int) {
			t.Helper()
			f, checks := begin(r), 0
			id, _ = f.End(make([]fetchsession.Result, len(f.Wanted())))
			f.Park(func(i int) fetchsession.Log {
				if f.Wanted()[i].Partition == 0 { // it changes while it is being parked
					if checks++; checks > 1 {
						return nil
					}
				}
				return log
			})
			if len(f.Wanted()) != read || log.subscribers != subscribers {
				t.Errorf("read %d partitions, with %d subscriptions; want %d and %d", len(f.Wanted()), log.subscribers, read, subscribers)
			}
		}
		all := make([]fetchsession.Wanted, 10)
		for i := range all {
			all[i].Partition = int32(i)
		}
		fetch(fetchsession.Request{Wanted: all}, 10, 0)
		fetch(fetchsession.Request{}, 10, 9)
		fetch(fetchsession.Request{Wanted: all[4:5], Forgotten: []fetchsession.Key{all[5].Key}}, 2, 8)
		time.Sleep(time.Second)
		fetch(fetchsession.Request{}, 9, 8)

		waiting := begin(fetchsession.Request{})
		time.Sleep(time.Hour)
		id, epoch = 0, 0
		fetch(fetchsession.Request{Wanted: all}, 10, 0) // evicts the first session
		<-waiting.Woken()
		if parked := waiting.Unpark(false); parked != 0 || len(waiting.Wanted()) != 9 {
			t.Errorf("the evicted session's request has %d partitions, and %d are parked", len(waiting.Wanted()), parked)
		}
	})
}
