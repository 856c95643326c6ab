// Package memnet is a network in memory, for tests that run several brokers in one process on
// virtual time (testing/synctest).
//
// Each Host has an IP address. Links between hosts can be cut, which stalls open connections
// without an error as a lost cable does, and a host can be killed, which resets its connections as
// a dying process does. A frozen process is a host that is cut from all others.
//
// Its listeners and connections are those of package net, so any server and client can use them. Begin
// with [New].
package memnet
