package config

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// defaultPeerPort is where the brokers of a cluster reach each other.
const defaultPeerPort = 9094

// clusterNode checks what --node-id needs beside it. A node.id in Kafka's file does not start a
// cluster, but it must not say something else.
func (b *builder) clusterNode(node int, dataDir string) int32 {
	if node < 0 {
		b.rejectValue(keyNodeID, strconv.Itoa(node), "Value must be 0 or higher, and another one for each broker that shares the data directory")
	}
	if dataDir == "" {
		b.rejectValue(keyNodeID, strconv.Itoa(node), "A cluster needs the data directory that its brokers share: --data-dir DIR")
	}
	for _, key := range []string{"broker.id", "node.id"} {
		if b.values.Set(key) && b.integer(key) != node {
			b.reject(b.origin(key), fmt.Errorf("%w: %s is %d and --node-id is %d", ErrConflict, key, b.integer(key), node))
		}
	}
	return int32(node)
}

// peers is where other brokers reach this one: at the host that clients are sent to, unless set.
func (b *builder) peers(c *Config) Peers {
	text := b.text(keyPeerListener)
	if c.Mode != ModeCluster {
		// A node id that is no number has been reported already.
		if _, hasNodeID := b.winners[keyNodeID]; text != "" && !hasNodeID {
			b.rejectValue(keyPeerListener, text, "Only the brokers of a cluster have peers: set --node-id, too")
		}
		return Peers{}
	}
	p := Peers{Port: defaultPeerPort, MayMove: text == ""}
	if len(c.Listeners) > 0 {
		p.Host = cmp.Or(c.Listeners[0].AdvertisedHost, c.Listeners[0].Host)
	}
	if text == "" {
		return p
	}
	host, port, found := cutLast(text, ":")
	if !found {
		host, port = p.Host, text
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if host = strings.Trim(host, "[]"); err != nil || !validHost(host) || host == "" || host == "0.0.0.0" || host == "::" {
		b.rejectValue(keyPeerListener, text, "Value must be HOST:PORT or PORT, with a host that the other brokers can reach")
		return p
	}
	p.Host, p.Port = host, int(number)
	return p
}
