package listeners

import (
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/keystore"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Config converts the configuration of a listener. The caller adds its socket and its authentication.
func Config(l config.Listener) protocol.Listener {
	p := protocol.Listener{
		Name:           l.Name,
		Address:        l.Address(),
		MaxConnections: l.MaxConnections,
		ConnectionRate: float64(l.MaxConnectionCreationRate),
	}
	if l.TLS != nil {
		p.TLS = &protocol.TLSConfig{
			CertFile:     l.TLS.CertFile,
			KeyFile:      l.TLS.KeyFile,
			ClientCAFile: l.TLS.ClientCAFile,
			ClientAuth:   clientAuth(l.TLS.ClientAuth),
			MinVersion:   l.TLS.MinVersion,
			MaxVersion:   l.TLS.MaxVersion,
			CipherSuites: l.TLS.CipherSuites,
			Decoder:      keystore.Settings(l.TLS.Stores),
		}
	}
	if l.SASL != nil {
		p.MaxSession = l.SASL.MaxSession
	}
	return p
}

func clientAuth(c config.ClientAuth) protocol.ClientAuth {
	switch c {
	case config.ClientAuthRequired:
		return protocol.ClientAuthRequired
	case config.ClientAuthRequested:
		return protocol.ClientAuthRequested
	default:
		return protocol.ClientAuthNone
	}
}

// Limits converts the limits on connections and requests.
func Limits(n config.Network) protocol.Limits {
	l := protocol.Limits{
		MaxConnections:               n.MaxConnections,
		MaxConnectionsPerIP:          n.MaxConnectionsPerIP,
		MaxConnectionsPerIPOverrides: n.MaxConnectionsPerIPByHost,
		ConnectionRate:               float64(n.MaxConnectionCreationRate),
		MaxIdle:                      n.MaxIdle,
		MaxRequestBytes:              n.MaxRequestBytes,
		MaxUnauthenticatedBytes:      n.MaxAuthenticationBytes,
		SendBufferBytes:              max(n.SendBufferBytes, 0),
	}
	if n.MaxConnectionsPerIP == 0 {
		l.MaxConnectionsPerIP = -1 // Kafka's 0: only addresses with an override of their own
	}
	if n.MaxQueuedBytes > 0 {
		l.TotalInFlightBytes = n.MaxQueuedBytes
	}
	return l
}

// ApplyLimits puts changed connection limits in force on a running server. connections takes the
// place of max.connections.
func ApplyLimits(server *protocol.Server, listeners []config.Listener, values config.Values, connections int) {
	network := values.Network()
	network.MaxConnections = connections
	server.Bound(Limits(network))
	for _, l := range listeners {
		maxConnections, perSecond := values.ListenerLimits(l.Name)
		server.BoundListener(l.Name, maxConnections, float64(perSecond))
	}
}
