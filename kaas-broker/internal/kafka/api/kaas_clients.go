package api

import (
	"context"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// These keep a response below the 100 MiB that clients and other brokers accept, even if JSON has
// to escape every byte of a client id.
const (
	maxListedClients = 25_000
	maxClientText    = 250
)

// listedClientBytes is the approximate response size of a connection, without the client's texts.
const listedClientBytes = 300

// answerConfigsField serves the tagged field of a DescribeConfigs request, if it has one.
func (h *Handlers) answerConfigsField(ctx context.Context, r *protocol.Request, request, response *kmsg.Tags) error {
	wanted, _, err := adminapi.Get[adminapi.ClientsRequest](request)
	if wanted.Clients == nil || h.Server == nil {
		return h.answerCheckup(ctx, r, request, response)
	}
	query, operation := *wanted.Clients, auth.DescribeConfigs
	if query.Close {
		operation = auth.Alter
	}
	var answer adminapi.ClientsResponse
	switch {
	case !h.mayCluster(r.Conn, operation):
		err = kerr.ClusterAuthorizationFailed
	case err != nil:
		err = refuse(kerr.InvalidRequest, "malformed request about clients: %v", err)
	default:
		answer, err = h.queryClients(r.Conn, query)
	}
	answer.Outcome, answer.Broker = outcomeOf(err), h.Broker.NodeID
	size := 0
	for _, c := range answer.Connections {
		size += listedClientBytes + len(c.Principal) + len(c.ClientID) + len(c.Library) + len(c.LibraryVersion)
	}
	if err := countAnswer(ctx, r, size); err != nil {
		return err
	}
	adminapi.Put(response, answer)
	return nil
}

func (h *Handlers) queryClients(conn *protocol.Conn, query adminapi.ClientsQuery) (answer adminapi.ClientsResponse, _ error) {
	matches, err := clientMatcher(query.ClientFilter)
	server := h.Server()
	switch {
	case err != nil:
		return answer, refuse(kerr.InvalidRequest, "the address: %v", err)
	case query.Close && query.User+query.ClientID+query.Address == "":
		return answer, refuse(kerr.InvalidRequest, "name the user, client id or address whose connections to close")
	case server == nil:
		return answer, refuse(kerr.BrokerNotAvailable, "the broker is starting")
	}
	if !query.CountOnly && query.ClientFilter == (adminapi.ClientFilter{}) {
		answer.Connections = make([]adminapi.ClientConnection, 0, server.Connections())
	}
	closes := query.Close && !query.DryRun
	for client := range server.Clients() {
		if client.ID == conn.ID() || client.ID == query.Except || !matches(client) {
			continue
		}
		answer.Count++
		if closes {
			client.Disconnect()
		}
		if !query.CountOnly {
			answer.Connections = append(answer.Connections, h.describeClient(client))
		}
	}
	if closes {
		h.Audit.ClosedConnections(conn, h.Broker.NodeID, query.ClientFilter, answer.Count)
	}
	if all := answer.Connections; len(all) > maxListedClients {
		slices.SortFunc(all, func(a, b adminapi.ClientConnection) int { return adminapi.BusiestFirst(a.ClientRates, b.ClientRates) })
		answer.Connections = all[:maxListedClients]
	}
	answer.ConnectionID = conn.ID()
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

func (h *Handlers) describeClient(c protocol.Client) adminapi.ClientConnection {
	return adminapi.ClientConnection{
		Broker: h.Broker.NodeID, Principal: clientText(c.Principal), Address: c.Remote.String(), Listener: c.Listener,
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
