// Package teams tests the controllers of topics and users with teams: a real broker, and a fake API
// server with several namespaces, in virtual time.
package teams
