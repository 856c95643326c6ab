package admin

import (
	"context"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// These keep a response below the 100 MiB that clients and other brokers accept, even if JSON has
// to escape every byte of a client id.
const (
	maxListedClients = 25_000
	maxClientText    = 250
)

func (c *call) listClients(_ context.Context, query adminapi.ClientsQuery) (adminapi.ClientsResponse, error) {
	return c.queryClients(query, false)
}

func (c *call) closeClients(_ context.Context, query adminapi.ClientsQuery) (adminapi.ClientsResponse, error) {
	if query.User+query.ClientID+query.Address == "" {
		return adminapi.ClientsResponse{}, adminapi.Refuse(kerr.InvalidRequest, "name the user, client id or address whose connections to close")
	}
	return c.queryClients(query, !query.DryRun)
}

func closeRecord(query adminapi.ClientsQuery, answer adminapi.ClientsResponse, err error) record {
	if query.DryRun || err != nil {
		return record{}
	}
	return record{"CloseConnections", fmt.Sprint("BROKER:", answer.Broker), fmt.Sprintf("connections=%d; %v", answer.Count, query.ClientFilter)}
}

func (c *call) queryClients(query adminapi.ClientsQuery, closes bool) (answer adminapi.ClientsResponse, _ error) {
	matches, err := clientMatcher(query.ClientFilter)
	server := c.Connections()
	answer.Broker = c.Kafka.Broker.NodeID
	switch {
	case err != nil:
		return answer, adminapi.Refuse(kerr.InvalidRequest, "the address: %v", err)
	case server == nil:
		return answer, adminapi.Refuse(kerr.BrokerNotAvailable, "the broker is starting")
	}
	if !query.CountOnly && query.ClientFilter == (adminapi.ClientFilter{}) {
		answer.Connections = make([]adminapi.ClientConnection, 0, server.Connections())
	}
	for client := range server.Clients() {
		if client.ID == c.conn.ID() || client.ID == query.Except || !matches(client) {
			continue
		}
		answer.Count++
		if closes {
			client.Disconnect()
		}
		if !query.CountOnly {
			answer.Connections = append(answer.Connections, describeClient(answer.Broker, client))
		}
	}

	if all := answer.Connections; len(all) > maxListedClients {
		slices.SortFunc(all, func(a, b adminapi.ClientConnection) int { return adminapi.BusiestFirst(a.ClientRates, b.ClientRates) })
		answer.Connections = all[:maxListedClients]
	}
	answer.ConnectionID = c.conn.ID()
	return answer, nil
}

func clientMatcher(f adminapi.ClientFilter) (func(protocol.Client) bool, error) {
	network, port, err := adminapi.ParseClientAddress(f.Address)
	if err != nil && f.Address != "" {
		return nil, err
	}
	// A filter may have a text as the list shows it.
	is := func(text, wanted string) bool { return wanted == "" || text == wanted || clientText(text) == wanted }
	return func(c protocol.Client) bool {
		if f.Address != "" {
			remote, _ := netip.ParseAddrPort(c.Remote.String()) // no network contains the zero address
			if !network.Contains(remote.Addr().Unmap().WithZone("")) || port != 0 && port != remote.Port() {
				return false
			}
		}
		if c.ClaimedUser != "" { // it could finish its exchange with the old password
			c.Principal = "User:" + c.ClaimedUser
		}
		return (is(c.Principal, f.User) || is(c.Principal, "User:"+f.User)) && is(c.ClientID, f.ClientID) &&
			is(c.SoftwareName, f.Library) && (f.Listener == "" || strings.EqualFold(c.Listener, f.Listener))
	}, nil
}

func describeClient(broker int32, c protocol.Client) adminapi.ClientConnection {
	return adminapi.ClientConnection{
		Broker: broker, Principal: clientText(c.Principal), Address: c.Remote.String(), Listener: c.Listener,
		ClientID: clientText(c.ClientID), Library: clientText(c.SoftwareName), LibraryVersion: clientText(c.SoftwareVersion),
		AgeSeconds: int64(time.Since(c.Opened).Seconds()),
		ClientRates: adminapi.ClientRates{
			BytesIn: int64(c.BytesIn), BytesOut: int64(c.BytesOut), Requests: math.Round(10*c.Requests) / 10,
			Throttled: int(math.Ceil(100 * c.Throttled)),
		},
	}
}

// clientText shortens a text that a client has chosen, and lets it pass through JSON unchanged.
func clientText(text string) string {
	if len(text) > maxClientText {
		text = text[:maxClientText] + "..."
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}
