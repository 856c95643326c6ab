package trust_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"

	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const cluster = "S3ZhbGl0eSBjbHVzdGVyIQ"

func TestBrokersProveTheirNodes(t *testing.T) {
	root := directory(t)
	makeKey(t, root, 1)
	server, client := open(t, trust.Options{Root: root, Node: 3}), open(t, trust.Options{Root: root, Node: 12})
	seen, err := handshake(t, server.ServerTLS(), client.ClientTLS(3), remote)
	if err != nil {
		t.Fatal(err)
	}
	if node, proved := trust.Peer(&seen); node != 12 || !proved {
		t.Errorf("the server sees node %d, proved: %v", node, proved)
	}
	if _, err := handshake(t, server.ServerTLS(), client.ClientTLS(4), remote); err == nil {
		t.Error("node 3 passed for node 4")
	}
	if _, err := handshake(t, server.ServerTLS(), client.ClientTLS(trust.Anyone), remote); err != nil {
		t.Errorf("node 3 is no broker: %v", err)
	}
}

func TestStrangersAreRefused(t *testing.T) {
	root, elsewhere := directory(t), directory(t)
	makeKey(t, root, 1)
	makeKey(t, elsewhere, 1)
	server := open(t, trust.Options{Root: root, Node: 3})
	strangers := map[string]*tls.Config{
		"no certificate":                     {InsecureSkipVerify: true}, //nolint:gosec // a stranger does not care
		"another cluster":                    insecure(open(t, trust.Options{Root: elsewhere, Node: 3})),
		"the key of a copied directory":      insecure(open(t, trust.Options{Root: root, Node: 3, ClusterID: "another"})),
		"another cluster, which checks, too": open(t, trust.Options{Root: elsewhere, Node: 3}).ClientTLS(3),
	}
	for name, config := range strangers {
		t.Run(name, func(t *testing.T) {
			if _, err := handshake(t, server.ServerTLS(), config, remote); err == nil {
				t.Error("it was let in")
			}
		})
	}
	t.Run("on loopback people need no certificate", func(t *testing.T) {
		seen, err := handshake(t, server.ServerTLS(), strangers["no certificate"], loopback)
		if err != nil {
			t.Fatal(err)
		}
		if node, proved := trust.Peer(&seen); proved {
			t.Errorf("it has proved to be node %d", node)
		}
	})
	t.Run("a wrong certificate is refused on loopback, too", func(t *testing.T) {
		if _, err := handshake(t, server.ServerTLS(), strangers["another cluster"], loopback); err == nil {
			t.Error("it was let in")
		}
	})
}

func TestWrongClocksIsolateNoBroker(t *testing.T) {
	root := directory(t)
	makeKey(t, root, 1)
	for _, wrong := range []time.Duration{-8 * 24 * time.Hour, -24 * time.Hour, 24 * time.Hour, 8 * 24 * time.Hour} {
		t.Run(wrong.String(), func(t *testing.T) {
			clock := func() time.Time { return time.Now().Add(wrong) }
			right, off := open(t, trust.Options{Root: root, Node: 3}), open(t, trust.Options{Root: root, Node: 4, Now: clock})
			if _, err := handshake(t, right.ServerTLS(), off.ClientTLS(3), remote); err != nil {
				t.Errorf("it calls: %v", err)
			}
			if _, err := handshake(t, off.ServerTLS(), right.ClientTLS(4), remote); err != nil {
				t.Errorf("it is called: %v", err)
			}
		})
	}
}

func TestCertificatesAreRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root, later := directory(t), time.Duration(0)
		makeKey(t, root, 1)
		clock := func() time.Time { return time.Now().Add(later) }
		server := open(t, trust.Options{Root: root, Node: 3, Now: clock})
		client := open(t, trust.Options{Root: root, Node: 4, Now: clock})
		config := server.ServerTLS() // a server asks for it once
		later = 100 * 24 * time.Hour
		if _, err := handshake(t, config, client.ClientTLS(3), remote); err == nil {
			t.Error("certificates are valid for ever")
		}
		run(t, server)
		run(t, client)
		time.Sleep(1100 * time.Millisecond)
		if _, err := handshake(t, config, client.ClientTLS(3), remote); err != nil {
			t.Error(err)
		}
	})
}

func TestBrokersWaitForTheKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := directory(t)
		opened := make(chan error, 1)
		go func() {
			_, err := trust.Open(t.Context(), trust.Options{Root: root, ClusterID: cluster})
			opened <- err
		}()
		// The leftover of an earlier controller's key, after a crash.
		if _, err := root.Create("peer.00000001.key"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		select {
		case err := <-opened:
			t.Fatalf("opened without a key: %v", err)
		default:
		}
		makeKey(t, root, 2)
		if err := <-opened; err != nil {
			t.Error(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := trust.Open(ctx, trust.Options{Root: directory(t)}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("without a key for a second: %v", err)
		}
	})
}

// A controller that was frozen before it made its key thaws when its successor has made one. For a
// moment, brokers have read different keys.
func TestTwoControllersMakeKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := directory(t)
		makeKey(t, root, 2)
		early := open(t, trust.Options{Root: root, Node: 3})
		run(t, early)
		late, err := root.Create("peer.00000001.key")
		if err != nil {
			t.Fatal(err)
		}
		other := directory(t)
		makeKey(t, other, 1)
		data, err := vfs.ReadFile(other, "peer.00000001.key", 1000)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := late.WriteAt(data, 0); err != nil {
			t.Fatal(err)
		}
		time.Sleep(1100 * time.Millisecond)
		newcomer := open(t, trust.Options{Root: root, Node: 4})
		if _, err := handshake(t, early.ServerTLS(), newcomer.ClientTLS(3), remote); err != nil {
			t.Error(err)
		}
		// The newer key goes, and nothing changes for them.
		if err := root.Remove("peer.00000002.key"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(1100 * time.Millisecond)
		if _, err := handshake(t, newcomer.ServerTLS(), early.ClientTLS(4), remote); err != nil {
			t.Error(err)
		}
	})
}

func TestKeyStaysTheSame(t *testing.T) {
	root := directory(t)
	makeKey(t, root, 1)
	makeKey(t, root, 2)
	if entries, err := root.List(); err != nil || len(entries) != 1 {
		t.Errorf("%v, %v", entries, err)
	}
}

func TestUnreadableKeys(t *testing.T) {
	for name, c := range map[string]struct {
		content string
		want    error
	}{
		"no JSON":        {"secret\n", trust.ErrKey},
		"short":          {`{"version":1,"secret":"c2hvcnQ="}` + "\n", trust.ErrKey},
		"later software": {`{"version":2}` + "\n", storage.ErrFutureVersion},
		"large":          {strings.Repeat("x", 1<<20), vfs.ErrLimit},
	} {
		t.Run(name, func(t *testing.T) {
			root := directory(t)
			file, err := root.Create("peer.00000001.key")
			if err != nil {
				t.Fatal(err)
			}
			if _, err := file.WriteAt([]byte(c.content), 0); err != nil {
				t.Fatal(err)
			}
			if _, err := trust.Open(t.Context(), trust.Options{Root: root}); !errors.Is(err, c.want) {
				t.Errorf("open: %v", err)
			}
			if err := trust.MakeKey(root, 2); !errors.Is(err, c.want) {
				t.Errorf("make: %v", err)
			}
		})
	}
}

func TestOnlyTheOwnerReadsTheKey(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("durable storage needs Linux")
	}
	path := t.TempDir()
	system, err := vfs.OS(path)
	if err != nil {
		t.Fatal(err)
	}
	defer system.Close()
	root, err := system.OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	makeKey(t, root, 1)
	info, err := os.Stat(path + "/peer.00000001.key")
	if err != nil || info.Mode() != fs.FileMode(0o600) {
		t.Errorf("%v, %v", info.Mode(), err)
	}
}

func directory(t *testing.T) vfs.Dir {
	t.Helper()
	root, err := vfs.NewMem(0).OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func makeKey(t *testing.T, root vfs.Dir, epoch storage.Epoch) {
	t.Helper()
	if err := trust.MakeKey(root, epoch); err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, o trust.Options) *trust.Trust {
	t.Helper()
	if o.ClusterID == "" {
		o.ClusterID = cluster
	}
	opened, err := trust.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return opened
}

func run(t *testing.T, opened *trust.Trust) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		opened.Run(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		<-ended
	})
}

// insecure connects without verifying the peer.
func insecure(opened *trust.Trust) *tls.Config {
	config := opened.ClientTLS(0)
	config.InsecureSkipVerify = true
	return config
}

const (
	remote   = "192.0.2.7"
	loopback = "127.0.0.1"
)

// handshake connects a client at an address to a server, and returns what the server knows of it.
func handshake(t *testing.T, server, client *tls.Config, address string) (tls.ConnectionState, error) {
	t.Helper()
	network := memnet.New()
	listener, err := network.Host("192.0.2.1").Listen(t.Context(), ":9094")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	from, to := network.Host(address), "192.0.2.1:9094"
	if address == loopback {
		from, to = network.Host("192.0.2.1"), "127.0.0.1:9094"
	}
	near, err := from.Dial(t.Context(), "tcp", to)
	if err != nil {
		t.Fatal(err)
	}
	far, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	called, ended := tls.Server(far, server), make(chan error, 1)
	go func() {
		err := called.HandshakeContext(t.Context())
		ended <- errors.Join(err, far.Close())
	}()
	err = tls.Client(near, client).HandshakeContext(t.Context())
	return called.ConnectionState(), errors.Join(err, near.Close(), <-ended)
}
