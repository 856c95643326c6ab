package quota

import (
	"net/netip"
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// Kind is what is measured.
type Kind uint8

// The kinds of quotas.
const (
	Produce     Kind = iota // bytes of requests that bring records
	Fetch                   // bytes of records that are sent
	Work                    // seconds that a processor works on requests
	Mutations               // partitions that are made or deleted
	Connections             // connections that an address opens
	kinds
)

// String is a name for metrics.
func (k Kind) String() string {
	return [...]string{"produce", "fetch", "request", "mutations", "connections"}[k]
}

// Client is who uses something: the name of its user without a type such as "User:", and the id
// that it gives itself, which may be empty.
type Client struct{ User, ID string }

// part says what a tier compares with the user or the id of a client.
type part uint8

const (
	absent   part = iota // nothing: the tier is for all of them together
	named                // their name
	everyone             // auth.Default: the tier has a quota for each of them
)

// precedence are the tiers in Kafka's order: the first that has a limit for a client counts alone
// (KIP-55).
var precedence = [...]tier{
	{user: named, id: named},
	{user: named, id: everyone},
	{user: named},
	{user: everyone, id: named},
	{user: everyone, id: everyone},
	{user: everyone},
	{id: named},
	{id: everyone},
}

// tier are the limits of entities of one shape.
type tier struct {
	user, id part
	rates    map[Client]float64
}

// limits are quotas by whom they are for. They never change.
type limits struct {
	tiers     [kinds][]tier // in order of precedence, none of them empty
	addresses map[netip.Addr]float64
	address   float64 // of addresses without a quota of their own; 0: none
}

// mostRate is larger than any rate that could be reached, and small enough to calculate with.
const mostRate = 1e18

// clientKeys are the keys of the quotas for users and client ids, by Kind.
var clientKeys = [...]string{
	Produce: auth.ProduceByteRate, Fetch: auth.FetchByteRate, Work: auth.RequestPercentage, Mutations: auth.ControllerMutationRate,
}

// newLimits returns nil when nothing is limited. Limits that are not above zero, and entities that
// are none, are left out.
func newLimits(quotas []auth.Quota) *limits {
	l := &limits{addresses: make(map[netip.Addr]float64)}
	for kind := range clientKeys {
		l.tiers[kind] = slices.Clone(precedence[:])
	}
	for i := range quotas {
		if quotas[i].Entity.IP == "" {
			l.addClient(&quotas[i])
		} else {
			l.addAddress(&quotas[i])
		}
	}
	limited := len(l.addresses) > 0 || l.address > 0
	for kind := range clientKeys {
		l.tiers[kind] = slices.DeleteFunc(l.tiers[kind], func(t tier) bool { return t.rates == nil })
		limited = limited || len(l.tiers[kind]) > 0
	}
	if !limited {
		return nil
	}
	return l
}

// addClient needs all tiers, also the empty ones.
func (l *limits) addClient(q *auth.Quota) {
	user, id := partOf(q.Entity.User), partOf(q.Entity.ClientID)
	shape := slices.IndexFunc(precedence[:], func(t tier) bool { return t.user == user && t.id == id })
	if shape < 0 {
		return
	}
	for kind, key := range clientKeys {
		rate := q.Limits[key]
		if Kind(kind) == Work {
			rate *= 0.01 // of a second, each second
		}
		if !(rate > 0) { // what is not a number is not above zero either
			continue
		}
		t := &l.tiers[kind][shape]
		if t.rates == nil {
			t.rates = make(map[Client]float64)
		}
		t.rates[Client{q.Entity.User, q.Entity.ClientID}] = min(rate, mostRate)
	}
}

func (l *limits) addAddress(q *auth.Quota) {
	rate := q.Limits[auth.ConnectionCreationRate]
	if !(rate > 0) {
		return
	}
	if address, err := netip.ParseAddr(q.Entity.IP); err == nil {
		l.addresses[address.Unmap()] = min(rate, mostRate)
	} else if q.Entity.IP == auth.Default {
		l.address = min(rate, mostRate)
	}
}

func partOf(name string) part {
	switch name {
	case "":
		return absent
	case auth.Default:
		return everyone
	default:
		return named
	}
}

// entity is how the name stands in the tier's quotas.
func (p part) entity(name string) string {
	return [...]string{absent: "", named: name, everyone: auth.Default}[p]
}

// owner is whose bucket the tier's quota fills: a default is one for each, not one for all.
func (p part) owner(name string) string {
	if p == absent {
		return ""
	}
	return name
}

// find returns the rate that counts for a client, 0 without one, and who shares it: clients with
// the same user, the same id, or both.
func (l *limits) find(kind Kind, c Client) (rate float64, owner Client) {
	for i := range l.tiers[kind] {
		t := &l.tiers[kind][i]
		if rate, found := t.rates[Client{t.user.entity(c.User), t.id.entity(c.ID)}]; found {
			return rate, Client{t.user.owner(c.User), t.id.owner(c.ID)}
		}
	}
	return 0, Client{}
}

// ofAddress is the rate at which an address may open connections, 0 without a quota.
func (l *limits) ofAddress(address netip.Addr) float64 {
	if rate, found := l.addresses[address]; found {
		return rate
	}
	return l.address
}
