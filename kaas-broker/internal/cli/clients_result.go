package cli

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// The values of --group-by.
const (
	byUser     = "user"
	byClientID = "client-id"
	byLibrary  = "library"
)

const clientRatesHeader = " IN/S OUT/S REQUESTS/S THROTTLED"

// clientList is the result of kaas clients list. It has either connections or groups.
type clientList struct {
	admin.Clients

	GroupBy string        `json:"groupBy,omitempty"`
	Groups  []clientGroup `json:"groups,omitzero"`
	Omitted int           `json:"omitted,omitzero"`
}

type clientGroup struct {
	Name        string `json:"name"`
	Connections int    `json:"connections"`
	adminapi.ClientRates
}

// closedClients is the result of kaas clients close.
type closedClients struct {
	admin.Clients

	DryRun bool `json:"dryRun"`
}

func newClientList(all admin.Clients, groupBy string) clientList {
	list := clientList{Clients: all, GroupBy: groupBy, Omitted: all.Count - len(all.Connections)}
	if groupBy == "" {
		return list
	}
	groups := map[string]clientGroup{}
	for _, c := range all.Connections {
		name := c.ClientID
		switch groupBy {
		case byUser:
			name = shortName(c.Principal)
		case byLibrary:
			name = strings.TrimSuffix(c.Library+"/"+c.LibraryVersion, "/")
		}
		g := groups[name]
		groups[name] = clientGroup{name, g.Connections + 1, adminapi.ClientRates{
			BytesIn: g.BytesIn + c.BytesIn, BytesOut: g.BytesOut + c.BytesOut,
			Requests: math.Round(10*(g.Requests+c.Requests)) / 10, Throttled: max(g.Throttled, c.Throttled),
		}}
	}
	list.Connections, list.Groups = nil, slices.AppendSeq([]clientGroup{}, maps.Values(groups))
	slices.SortFunc(list.Groups, func(a, b clientGroup) int {
		return cmp.Or(adminapi.BusiestFirst(a.ClientRates, b.ClientRates), cmp.Compare(a.Name, b.Name))
	})
	return list
}

func writeClientList(p *page, list clientList) {
	if list.GroupBy == "" {
		writeClientConnections(p, list.Connections)
	} else {
		rows := make([][]any, len(list.Groups))
		for i, g := range list.Groups {
			rows[i] = withClientRates(g.ClientRates, g.Name, g.Connections)
		}
		p.table(strings.ToUpper(list.GroupBy)+" CONNECTIONS"+clientRatesHeader, rows)
	}
	if list.Omitted > 0 {
		p.warnings = append(p.warnings, fmt.Sprintf("the brokers have left out their %d least busy connections; add a filter", list.Omitted))
	}
	for _, b := range list.Failed {
		p.failed(fmt.Sprintf("the connections of broker %d are missing", b.Broker), b.Error)
	}
}

func writeClosedClients(p *page, closed closedClients) {
	if closed.Count > 0 {
		writeClientConnections(p, closed.Connections)
		p.paragraph()
	}
	if closed.DryRun {
		p.linef("%s would be closed (dry run)", counted(closed.Count, "connection"))
	} else {
		p.linef("%s closed", counted(closed.Count, "connection"))
	}
	for _, b := range closed.Failed {
		p.failed(fmt.Sprintf("broker %d may still have such connections", b.Broker), b.Error)
	}
}

func writeClientConnections(p *page, all []adminapi.ClientConnection) {
	rows := make([][]any, len(all))
	for i, c := range all {
		rows[i] = withClientRates(c.ClientRates, c.Broker, shortName(c.Principal), c.Address, c.Listener, c.ClientID,
			c.Library, c.LibraryVersion, time.Duration(c.AgeSeconds)*time.Second)
	}
	p.table("BROKER USER ADDRESS LISTENER CLIENT-ID LIBRARY VERSION AGE"+clientRatesHeader, rows)
}

func withClientRates(r adminapi.ClientRates, cells ...any) []any {
	return append(cells, display.Bytes(r.BytesIn), display.Bytes(r.BytesOut), r.Requests, fmt.Sprint(r.Throttled, "%"))
}
