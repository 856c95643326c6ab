package consumergroup

import (
	"crypto/sha256"
	"encoding/binary"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/assignor"
)

// member is one member. Its profile, progress and target change at different times, so each has a
// record of its own.
type member struct {
	id string
	*profile
	*progress
	target   assignor.Assignment
	timeouts *timeouts // shared by all versions of the row
}

const recordsPerMember = 3

// profile is what a member has said about itself.
type profile struct {
	InstanceID       *string         `json:"instance_id,omitempty"`
	RackID           *string         `json:"rack_id,omitempty"`
	ClientID         string          `json:"client_id"`
	ClientHost       string          `json:"client_host"`
	RebalanceTimeout int64           `json:"rebalance_timeout_ms"`
	Topics           []string        `json:"topics,omitempty"` // sorted
	Regex            string          `json:"regex,omitempty"`
	Principal        string          `json:"principal,omitempty"` // only with Regex
	Assignor         string          `json:"assignor,omitempty"`
	Classic          *classicProfile `json:"classic,omitempty"`

	pattern string            // names the match of Regex for Principal; empty without Regex
	digest  [sha256.Size]byte // equal for members with the same Topics and pattern
}

// classicProfile is what only members of the classic protocol have.
type classicProfile struct {
	SessionTimeout int64            `json:"session_timeout_ms"`
	Protocols      []group.Protocol `json:"protocols"` // at least one, most wanted first
}

// memberState says what a member waits for.
type memberState string

const (
	stable     memberState = "stable"     // it has the target of its epoch
	unrevoked  memberState = "unrevoked"  // it must revoke partitions before its epoch rises
	unreleased memberState = "unreleased" // other members still have a part of its target
)

// progress is how far a member has come towards its target.
type progress struct {
	State         memberState `json:"state"`
	Epoch         int32       `json:"epoch"`
	PreviousEpoch int32       `json:"previous_epoch"`
	Assigned      grants      `json:"assigned,omitempty"`
	Revoking      grants      `json:"revoking,omitempty"`
	// RevokingTopics names the topics of which a classic member had partitions that the catalog did
	// not show at the upgrade. No partition of them is granted until the member has revoked those.
	RevokingTopics []string `json:"revoking_topics,omitempty"` // sorted

	revokeBy time.Time // the rebalance timeout of an unrevoked member; not stored
}

func newMember(id string) member {
	return member{id: id, profile: new(profile).sealed(), progress: &progress{State: stable}, timeouts: &timeouts{}}
}

func (m *member) orZero() member {
	if m == nil {
		return member{}
	}
	return *m
}

// sealed returns the profile with its derived fields filled in.
func (p profile) sealed() *profile {
	p.pattern = ""
	if p.Regex != "" {
		p.pattern = strconv.Quote(p.Principal) + " " + p.Regex
	}
	text := binary.AppendUvarint(make([]byte, 0, sizeOfNames(p.Topics)+len(p.pattern)+1), uint64(len(p.Topics)))
	for _, name := range p.Topics {
		text = append(binary.AppendUvarint(text, uint64(len(name))), name...)
	}
	p.digest = sha256.Sum256(append(text, p.pattern...))
	return &p
}

// equal compares the stored fields. A steady heartbeat shares the slice of topics with the profile,
// and must not pay for its length.
func (p *profile) equal(other *profile) bool {
	return equalText(p.InstanceID, other.InstanceID) && equalText(p.RackID, other.RackID) &&
		p.ClientID == other.ClientID && p.ClientHost == other.ClientHost && p.RebalanceTimeout == other.RebalanceTimeout &&
		p.Regex == other.Regex && p.Principal == other.Principal && p.Assignor == other.Assignor &&
		equalNames(p.Topics, other.Topics) && (p.Classic == other.Classic || reflect.DeepEqual(p.Classic, other.Classic))
}

func (p *profile) size() int {
	size := memberOverhead + len(textOf(p.InstanceID)) + len(textOf(p.RackID)) + len(p.ClientID) + len(p.ClientHost) +
		sizeOfNames(p.Topics) + 2*len(p.pattern)
	if p.Classic != nil {
		size += sizeOfProtocols(p.Classic.Protocols)
	}
	return size
}

func (p *profile) rebalanceTimeout() time.Duration {
	return time.Duration(p.RebalanceTimeout) * time.Millisecond
}

func (p *progress) isReconciled(assignmentEpoch int32) bool {
	return p.State == stable && p.Epoch == assignmentEpoch
}

func (p *progress) equal(other *progress) bool {
	return p.State == other.State && p.Epoch == other.Epoch && p.PreviousEpoch == other.PreviousEpoch &&
		slices.Equal(p.Assigned, other.Assigned) && slices.Equal(p.Revoking, other.Revoking) &&
		slices.Equal(p.RevokingTopics, other.RevokingTopics)
}

func equalNames(a, b []string) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0] || slices.Equal(a, b))
}

func equalText(a, b *string) bool { return (a == nil) == (b == nil) && textOf(a) == textOf(b) }

func textOf(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// validText returns a client's text as a replay will read it.
func validText(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

// validOptional is validText for a text that may be missing. The result is a copy.
func validOptional(text *string) *string {
	if text == nil {
		return nil
	}
	return new(validText(*text))
}

// validNames returns a sorted copy without duplicates. Only nil stays nil.
func validNames(names []string) []string {
	names = slices.Clone(names)
	for i, name := range names {
		names[i] = validText(name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
