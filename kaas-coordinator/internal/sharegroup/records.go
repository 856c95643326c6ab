package sharegroup

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

const (
	// memberOverhead is about what a member takes beside its texts, in bytes.
	memberOverhead = 512
	// topicOverhead is about what a subscription to one topic takes beside its name, in bytes.
	topicOverhead = 128
)

// profile is what is stored of a member.
type profile struct {
	RackID     *string  `json:"rack_id,omitempty"`
	ClientID   string   `json:"client_id,omitempty"`
	ClientHost string   `json:"client_host,omitempty"`
	Topics     []string `json:"topics,omitempty"` // sorted
}

func (p profile) sameClient(other profile) bool {
	sameRack := p.RackID == other.RackID || p.RackID != nil && other.RackID != nil && *p.RackID == *other.RackID
	return sameRack && p.ClientID == other.ClientID && p.ClientHost == other.ClientHost
}

// memoryBytes returns what the member counts in the group.Room.
func (p profile) memoryBytes() int64 {
	size := memberOverhead + len(p.ClientID)
	for _, name := range p.Topics {
		size += topicOverhead + len(name)
	}
	return int64(size)
}

// value has the epoch in the group's record, and the profile in a member's.
type value struct {
	Version int   `json:"version"`
	Epoch   int32 `json:"epoch,omitempty"`
	profile
}

func (v value) encode() []byte {
	v.Version = slot.Version
	encoded, _ := json.Marshal(v) // integers and strings always encode
	return encoded
}

func (g *Group) key() slot.Key { return slot.Key{Kind: slot.KindShareGroup, ID: g.id} }

func (g *Group) memberKey(id string) slot.Key {
	return slot.Key{Kind: slot.KindShareMember, ID: g.id, Name: id}
}

func (g *Group) epochRecord(epoch int32) slot.Record {
	return slot.Record{Key: g.key(), Value: value{Epoch: epoch}.encode()}
}

func (g *Group) memberRecord(id string, p profile) slot.Record {
	return slot.Record{Key: g.memberKey(id), Value: value{profile: p}.encode()}
}

func (g *Group) memberTombstones(ids []string) []slot.Record {
	records := make([]slot.Record, 0, len(ids)+1)
	for _, id := range ids {
		records = append(records, slot.Record{Key: g.memberKey(id)})
	}
	return records
}

// Tombstones returns the records that remove the group and its members.
func (g *Group) Tombstones() []slot.Record {
	return append(g.memberTombstones(g.memberIDs()), slot.Record{Key: g.key()})
}

// Stored has the last value of each key of a group during a replay. Any subset of the keys is a
// valid group, so a repair that loses some leaves no contradiction.
type Stored map[slot.Key]value

// Apply takes the record of a group or a member. An unknown version is a *slot.VersionError.
func (s Stored) Apply(r slot.Record) error {
	if r.Value == nil {
		delete(s, r.Key)
		return nil
	}
	var v value
	// A later version may have other types, and is still to be refused as a later version.
	if err := json.Unmarshal(r.Value, &v); err != nil && v.Version <= slot.Version {
		return fmt.Errorf("%s: %w", r.Key.Kind, err)
	}
	s[r.Key] = v
	return slot.CheckVersion(r.Key.Kind, v.Version)
}

// Restore returns a stored group, whose sessions start again. The previous coordinator may have
// known other topics, so the first heartbeat raises the epoch.
func Restore(id string, s Stored, env Env) *Group {
	g := New(id)
	g.epoch, g.outdated = cmp.Or(s[g.key()].Epoch, firstEpoch), true
	for key, v := range s {
		if key.Kind == slot.KindShareMember {
			g.set(env, key.Name, &member{profile: v.profile, epoch: g.epoch, expires: env.Now.Add(env.SessionTimeout)})
		}
	}
	return g
}
