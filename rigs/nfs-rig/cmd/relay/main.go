// Command relay runs in the server's machine, between one client and nfsd. It makes a client lose
// the server at an exact point: after a write, and before the next request for attributes.
//
//	relay ADDRESS TEXT FLAG
//
// It holds back the first WRITE that contains TEXT, and creates the file FLAG. From then on it drops
// requests that only get or set attributes. When FLAG is removed it forwards the WRITE, and the next
// such request ends the relay, and so the connection.
package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"log"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// Operations of NFS 4.1 (RFC 8881).
const (
	opGetattr  = 9
	opPutFH    = 22
	opSetattr  = 34
	opWrite    = 38
	opSequence = 53
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: relay ADDRESS TEXT FLAG")
	}
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	for {
		client, err := listener.Accept()
		if err != nil {
			log.Fatal(err)
		}
		go func() { log.Print(relay(client, os.Args[2], os.Args[3])) }()
	}
}

func relay(client net.Conn, text, flag string) error {
	defer client.Close()
	server, err := dialServer()
	if err != nil {
		return err
	}
	defer server.Close()
	go func() { _, _ = io.Copy(client, server) }()
	var released atomic.Bool
	for holding := false; ; {
		record, err := readRecord(client)
		if err != nil {
			return err
		}
		switch op := operation(record[4:]); {
		case op == opWrite && !holding && bytes.Contains(record, []byte(text)):
			holding = true
			go func() {
				awaitRemoval(flag)
				released.Store(true)
				_, _ = server.Write(record) // the client notices a failure
			}()
			continue
		case (op == opGetattr || op == opSetattr) && holding:
			if released.Load() {
				os.Exit(0)
			}
			continue
		}
		if _, err := server.Write(record); err != nil {
			return err
		}
	}
}

// dialServer connects from a privileged port, which the export requires.
func dialServer() (conn net.Conn, err error) {
	for port := 700; port < 800; port++ {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(10, 77, 0, 1), Port: port}}
		if conn, err = dialer.DialContext(context.Background(), "tcp", "10.77.0.1:2049"); err == nil {
			break
		}
	}
	return conn, err
}

// readRecord returns one RPC message with its record mark. Linux sends each in one fragment.
func readRecord(r io.Reader) ([]byte, error) {
	var mark [4]byte
	if _, err := io.ReadFull(r, mark[:]); err != nil {
		return nil, err
	}
	record := append(mark[:], make([]byte, binary.BigEndian.Uint32(mark[:])&^(1<<31))...)
	_, err := io.ReadFull(r, record[4:])
	return record, err
}

// operation returns the operation after SEQUENCE and PUTFH of a COMPOUND call, and 0 for other calls.
func operation(call []byte) uint32 {
	skip := func(n uint32) { call = call[min(int(n), len(call)):] }
	word := func() (value uint32) {
		if len(call) >= 4 {
			value = binary.BigEndian.Uint32(call)
		}
		skip(4)
		return value
	}
	skipOpaque := func() { skip((word() + 3) &^ 3) }

	skip(24)      // xid, message type, RPC version, program, version, procedure
	for range 2 { // credential and verifier
		skip(4)
		skipOpaque()
	}
	skipOpaque() // tag
	skip(8)      // minor version, count of operations
	if word() != opSequence {
		return 0
	}
	skip(32)
	if word() != opPutFH {
		return 0
	}
	skipOpaque()
	return word()
}

// awaitRemoval creates a file, and returns when it is gone.
func awaitRemoval(name string) {
	for err := os.WriteFile(name, nil, 0o600); err == nil; _, err = os.Stat(name) {
		time.Sleep(50 * time.Millisecond)
	}
}
