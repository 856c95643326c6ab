package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strings"
)

// ClientsQuery selects connections of the addressed broker, but never the one on which it arrives.
type ClientsQuery struct {
	ClientFilter

	// Close makes the command line choose OpCloseClients.
	Close  bool `json:"-"`
	DryRun bool `json:"dryRun,omitzero"`
	// CountOnly leaves the connections out of the response.
	CountOnly bool `json:"countOnly,omitzero"`
	// Except is the ClientsResponse.ConnectionID of the command's bootstrap connection.
	Except string `json:"except,omitempty"`
}

// ClientFilter selects the connections that match all of its fields that are not empty.
type ClientFilter struct {
	User     string `json:"user,omitempty"` // a principal, in which "User:" is optional
	ClientID string `json:"clientId,omitempty"`
	Address  string `json:"address,omitempty"` // see ParseClientAddress
	Listener string `json:"listener,omitempty"`
	Library  string `json:"library,omitempty"`
}

// String is for the audit log.
func (f ClientFilter) String() string {
	var parts []string
	for _, field := range [...][2]string{
		{"user", f.User}, {"client_id", f.ClientID}, {"address", f.Address}, {"listener", f.Listener}, {"library", f.Library},
	} {
		if field[1] != "" {
			parts = append(parts, fmt.Sprintf("%s=%.300q", field[0], field[1]))
		}
	}
	return strings.Join(parts, "; ")
}

// ParseClientAddress reads an IP address, IP:PORT, or a network. The port is 0 if there is none.
func ParseClientAddress(text string) (network netip.Prefix, port uint16, _ error) {
	if network, err := netip.ParsePrefix(text); err == nil {
		return network, 0, nil
	}
	address, err := netip.ParseAddr(strings.Trim(text, "[]"))
	if err != nil {
		both, err := netip.ParseAddrPort(text)
		if err != nil || both.Port() == 0 {
			return network, 0, errors.New("want an IP address, IP:PORT, or a network such as 10.1.0.0/16")
		}
		address, port = both.Addr(), both.Port()
	}
	address = address.Unmap()
	return netip.PrefixFrom(address, address.BitLen()), port, nil
}

// ClientsResponse answers a ClientsQuery.
type ClientsResponse struct {
	Broker int32 `json:"broker"`
	// ConnectionID identifies the request's connection.
	ConnectionID string `json:"connectionId"`
	// Count is the number of matching connections. Connections may have only the busiest of them.
	Count       int                `json:"count"`
	Connections []ClientConnection `json:"connections,omitempty"`
}

// ClientConnection is a connection of a client. Long texts are shortened.
type ClientConnection struct {
	Broker         int32  `json:"broker"`
	Principal      string `json:"principal"` // empty before authentication
	Address        string `json:"address"`
	Listener       string `json:"listener"`
	ClientID       string `json:"clientId"`
	Library        string `json:"library"`
	LibraryVersion string `json:"libraryVersion"`
	AgeSeconds     int64  `json:"ageSeconds"`
	ClientRates
}

// ClientRates cover the last five to ten seconds.
type ClientRates struct {
	BytesIn  int64   `json:"bytesInPerSecond"`
	BytesOut int64   `json:"bytesOutPerSecond"`
	Requests float64 `json:"requestsPerSecond"`
	// Throttled is the share of that time in which a quota has kept the broker from reading.
	Throttled int `json:"throttledPercent"`
}

// BusiestFirst orders by bytes. Throttled clients come before idle ones.
func BusiestFirst(a, b ClientRates) int {
	return cmp.Or(cmp.Compare(b.BytesIn+b.BytesOut, a.BytesIn+a.BytesOut), cmp.Compare(b.Throttled, a.Throttled))
}
