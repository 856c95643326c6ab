package protocol

import (
	"errors"
	"iter"
	"maps"
	"net"
	"slices"
	"time"
)

var errDisconnected = errors.New("closed by an administrator")

// Client describes an open connection at one moment. See Conn for the meaning of the fields.
type Client struct {
	Rates

	ID, Listener string
	Remote       net.Addr
	Opened       time.Time
	// Principal is empty before authentication.
	Principal string
	// ClaimedUser is the unverified name in the client's first SASL exchange, while that is
	// unfinished. To end a user's access, remove its credentials, and then disconnect these clients too.
	ClaimedUser                             string
	ClientID, SoftwareName, SoftwareVersion string

	connection *connection
}

// Clients yields the open connections, in no particular order. It holds no lock while it yields,
// and none that a request needs for longer than it takes to read one connection's rates.
func (s *Server) Clients() iter.Seq[Client] {
	return func(yield func(Client) bool) {
		s.mutex.Lock()
		open := slices.AppendSeq(make([]*connection, 0, len(s.connections)), maps.Keys(s.connections))
		s.mutex.Unlock()
		for _, c := range open {
			if !c.ending.Load() && !yield(c.describe()) {
				return
			}
		}
	}
}

func (c *connection) describe() Client {
	conn := c.public
	client := Client{
		Rates: c.pipeline.rates(), ID: conn.ID(), Listener: conn.Listener(), Remote: conn.Remote(), Opened: c.opened,
		Principal: conn.Principal(), ClientID: conn.ClientID(), connection: c,
	}
	client.SoftwareName, client.SoftwareVersion = conn.ClientSoftware()
	if claimed := c.claimedUser.Load(); claimed != nil && client.Principal == "" {
		client.ClaimedUser = *claimed
	}
	return client
}

// Disconnect closes the connection at once, and cancels the contexts of its requests. A request
// that the server has already read gets no response, but may still take effect.
func (c Client) Disconnect() {
	if c.connection != nil {
		c.connection.end(errDisconnected)
	}
}
