// Package session connects brokers to the active controller, with kaas.controller.v1 over Connect.
//
//	Server    the service: sessions, if this broker is controller, and answers for operators
//	Client    a broker's session with the active controller
//	Serve     one port for all services between brokers
//	NewHTTPClient    how brokers call each other
//
// The controller sends the whole assignment first, and then changes. The broker reports all
// partitions that it leads, and then differences. Each side sends a message at least once a second,
// and a session times out after three seconds without one. Neither side keeps a queue, so a slow
// reader gets fewer and newer messages.
//
// Brokers prove their node ids by certificates (package trust). Without TLS, which only tests use,
// node ids are not verified.
//
// To form a cluster, a program runs a [Server] and a [Client] on each node, and gives the server the
// controller of package active while that node is elected. [Ask] tells whether a node is the active
// controller.
package session
