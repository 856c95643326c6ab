package auth

import "net/netip"

// Anonymous is the principal of unauthenticated clients.
const Anonymous = "User:ANONYMOUS"

// WildcardPrincipal is the principal of rules that hold for every user, [Anonymous] included.
const WildcardPrincipal = "User:*"

// Subject is who asks for something. It never changes.
type Subject struct {
	Principal string     // Kafka's notation: "User:ada"
	Groups    []string   // what a token says its bearer belongs to: "Group:ops"
	Addr      netip.Addr // the client's; invalid when unknown
}
