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
// This package is public only for the other modules of kaas.
package session
