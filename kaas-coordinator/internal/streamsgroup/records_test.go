package streamsgroup

import (
	"errors"
	"maps"
	"testing"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Every later release must read these values.
func TestStoredFormat(t *testing.T) {
	r := newRig(t, 1)
	r.env.Settings.Standbys = 1
	r.beat(&client{id: "a", process: "p", instance: new("i"), endpoint: &streams.Endpoint{Host: "h", Port: 1}})
	for key, want := range map[slot.Key]string{
		{Kind: slot.KindStreamsGroup}: `"epoch":2,"assignment_epoch":2,"endpoint_epoch":1,"standbys":1`,
		{Kind: slot.KindStreamsTopology}: `"epoch":0,"subtopologies":[{"id":"1","repartition_sources":[{"name":"repartition"}],` +
			`"changelogs":[{"name":"changelog"}]},{"id":"0","source_topics":["in","small"],"repartition_sinks":["repartition"]}]`,
		{Kind: slot.KindStreamsTopic, Name: "in"}: `"topic_id":"` + r.latest().topics["in"].ID.String() + `","partitions":1`,
		{Kind: slot.KindStreamsMember, Name: "a"}: `"instance_id":"i","client_id":"","client_host":"","rebalance_timeout_ms":30000,` +
			`"topology_epoch":0,"process_id":"p","endpoint":{"host":"h","port":1}`,
		{Kind: slot.KindStreamsTarget, Name: "a"}:     `"tasks":[[0,0,0],[1,0,0]]`,
		{Kind: slot.KindStreamsAssignment, Name: "a"}: `"epoch":2,"previous_epoch":0,"assigned":[[0,0,2],[1,0,2]]`,
	} {
		key.ID = "g"
		equal(t, string(r.log[key]), `{"version":1,`+want+`}`)
		if _, refused := errors.AsType[*slot.VersionError](new(Stored).Apply(slot.Record{Key: key, Value: []byte(`{"version":2}`)})); !refused {
			t.Errorf("a later version of %v was not refused", key.Kind)
		}
	}
}

// After a repair, a key may be missing or have an earlier value.
func TestGroupWithALostRecordIsRefusedOrRecovers(t *testing.T) {
	r, c := newRig(t, 2), clientsOf(2)
	r.beat(c[0])
	earlier := maps.Clone(r.log)
	r.settle(c...)
	whole, recovered := r.log, 0
	for key := range whole {
		for _, value := range [][]byte{nil, earlier[key]} {
			r.log = maps.Clone(whole)
			r.append([]slot.Record{{Key: key, Value: value}})
			if err := r.stored().Check(); err != nil {
				wants(t, err, slot.ErrCorrupt)
				continue
			}
			r.m, c, recovered = Restore("g", r.stored(), r.env), clientsOf(2), recovered+1
			r.settle(c...)
			equal(t, []any{key, r.m.isTargetWhole(), len(r.m.active)}, []any{key, true, 4})
		}
	}
	if recovered == 0 || recovered == 2*len(whole) {
		t.Errorf("%d groups have recovered", recovered)
	}
}

func FuzzRestore(f *testing.F) {
	whole := newRig(f, 2)
	whole.settle(clientsOf(2)...)
	for key, value := range whole.log {
		f.Add(uint8(key.Kind), key.Name, value)
	}
	f.Add(uint8(slot.KindStreamsTarget), "m0", []byte(`{"version":1,"tasks":[[2,0,0]]}`))
	f.Fuzz(func(t *testing.T, kind uint8, name string, value []byte) {
		r := newRig(t, 2)
		r.log = whole.log
		stored := r.stored()
		if stored.Apply(slot.Record{Key: slot.Key{Kind: slot.Kind(kind), Name: name}, Value: value}) != nil || stored.Check() != nil {
			return
		}
		m := Restore("g", stored, r.env)
		m.AsConsumers(m.Describe().Members)
		before := dump(m)
		join, err := Prepare("g", (&client{id: "m0"}).heartbeat())
		must.Succeed(t, err)
		m.Heartbeat(r.env, join)
		m.Rollback()
		equal(t, dump(m), before)
	})
}
