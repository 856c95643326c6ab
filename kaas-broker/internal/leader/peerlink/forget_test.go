package peerlink

import "testing"

func TestLinksToReplacedBrokersAreDropped(t *testing.T) {
	l := New(Options{})
	for node := range int32(10) {
		l.follow([]Peer{{Node: node}})
	}
	if len(l.links) != 1 {
		t.Errorf("%d links for one peer", len(l.links))
	}
}
