package broker_test

import (
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The group of these tests, and its only member.
const (
	billing       = "billing"
	billingMember = "member-1"
)

// route sends a request to the broker that is responsible for it.
func (f *fixture) route(at *node, request kmsg.Request) kmsg.Response {
	f.t.Helper()
	client := f.client(at, kgo.MaxVersions(kversion.V4_0_0())) // topics still have names
	defer client.Close()
	response, err := client.Request(f.t.Context(), request)
	must.Succeed(f.t, err)
	return response
}

func (f *fixture) coordinatorOf(group string) *node {
	f.t.Helper()
	i := slices.IndexFunc(f.nodes, func(n *node) bool { return n.process.Lives() && n.parts.Groups.Status(group) == nil })
	if i < 0 {
		f.t.Fatalf("group %s has no coordinator", group)
	}
	return f.nodes[i]
}

// freeze stops all file calls of a broker and cuts it off, until the returned function is called.
func (f *fixture) freeze(n *node) (thaw func()) {
	thawed := make(chan struct{})
	f.disturb(func(vfs.Op) error { <-thawed; return nil }, n)
	f.cutOff(n)
	return sync.OnceFunc(func() { close(thawed) })
}

func without(nodes []*node, excluded *node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return n == excluded })
}
