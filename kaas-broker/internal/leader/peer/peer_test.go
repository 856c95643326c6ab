package peer_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// broker notes what it is asked, and answers as configured.
type broker struct {
	asked   []any
	results []error // for partitions
	err     error
	hang    bool // until ctx ends
}

func (b *broker) note(ctx context.Context, asked ...any) error {
	b.asked = asked
	if b.hang {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return b.err
}

func (b *broker) Release(ctx context.Context, key peer.Key, epoch int32) error {
	return b.note(ctx, "release", key, epoch)
}

func (b *broker) Append(ctx context.Context, to peer.Key, records batch.Batch) error {
	return b.note(ctx, "append", to, records)
}

func (b *broker) WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	_ = b.note(ctx, "write", m, to)
	return b.results
}

func (b *broker) MarkOffsets(ctx context.Context, number int, m coordinator.Marker) error {
	return b.note(ctx, "mark", number, m)
}

func (b *broker) VerifyTransaction(ctx context.Context, v coordinator.Verification) ([]error, error) {
	return b.results, b.note(ctx, "verify", v)
}

func (b *broker) AddToTransaction(ctx context.Context, v coordinator.Verification) (int64, error) {
	return 1 << 45, b.note(ctx, "add", v)
}

func (b *broker) ForgetTopic(ctx context.Context, numbers []int, topic string, id uuid.UUID) error {
	return b.note(ctx, "forget", numbers, topic, id)
}

func (b *broker) Forward(ctx context.Context, r peer.Request) ([]byte, error) {
	return []byte("answer"), b.note(ctx, "forward", r)
}

func (b *broker) Reach(ctx context.Context, node int32, address string) (string, error) {
	return "no route", b.note(ctx, "reach", node, address)
}

// served starts a server for the broker and returns it as its peers see it.
func served(t *testing.T, b *broker) (remote peer.Service, url string) {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle(peer.NewHandler(b))
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return at(server.Client(), server.Listener.Addr().String()), server.URL
}

func at(client *http.Client, address string) peer.Service {
	return peer.NewClient(peer.ClientOptions{HTTP: client, Plain: true}).At(address)
}

func TestEverythingArrives(t *testing.T) {
	ctx := t.Context()
	id := uuid.New()
	marker := coordinator.Marker{TransactionalID: "tx", ProducerID: 1 << 40, ProducerEpoch: 32767, Commit: true, CoordinatorEpoch: 3, Identity: 1 << 50}
	partitions := []coordinator.TransactionPartition{{Topic: "a", TopicID: id, Partition: 1}, {Topic: "b"}}
	verification := coordinator.Verification{
		TransactionalID: "tx", Producer: coordinator.Producer{ID: 5, Epoch: -1}, Partitions: partitions, Group: "g",
	}
	request := peer.Request{
		Node: 3, Key: 19, Version: 7, Body: []byte{0, 1, 255}, ClientID: "c", Listener: "PLAIN", Own: true,
		Subject: auth.Subject{Principal: "User:a", Groups: []string{"Group:b", "Group:c"}, Addr: netip.MustParseAddr("fe80::1")},
		Timeout: 1500 * time.Millisecond, ID: "r", Epoch: 4, Generation: 9,
	}
	for name, c := range map[string]struct {
		call func(peer.Service) error
		want []any
	}{
		"release": {func(s peer.Service) error { return s.Release(ctx, peer.Key{Topic: id, Partition: 2}, 7) }, []any{"release", peer.Key{Topic: id, Partition: 2}, int32(7)}},
		"release a slot": {
			func(s peer.Service) error { return s.Release(ctx, peer.Key{Partition: 2}, 7) }, []any{"release", peer.Key{Partition: 2}, int32(7)},
		},
		"write markers": {func(s peer.Service) error { return errors.Join(s.WriteMarkers(ctx, marker, partitions)...) }, []any{"write", marker, partitions}},
		"mark offsets":  {func(s peer.Service) error { return s.MarkOffsets(ctx, 15, marker) }, []any{"mark", 15, marker}},
		"verify": {func(s peer.Service) error {
			results, err := s.VerifyTransaction(ctx, verification)
			return errors.Join(append(results, err)...)
		}, []any{"verify", verification}},
		"add": {func(s peer.Service) error {
			openAt, err := s.AddToTransaction(ctx, verification)
			if openAt != 1<<45 {
				t.Errorf("open at %d", openAt)
			}
			return err
		}, []any{"add", verification}},
		"forget": {func(s peer.Service) error { return s.ForgetTopic(ctx, []int{0, 3}, "a", id) }, []any{"forget", []int{0, 3}, "a", id}},
		"reach": {func(s peer.Service) error {
			problem, err := s.Reach(ctx, 2, "host2:9094")
			if problem != "no route" {
				t.Errorf("problem %q", problem)
			}
			return err
		}, []any{"reach", int32(2), "host2:9094"}},
		"forward": {func(s peer.Service) error {
			body, err := s.Forward(ctx, request)
			if string(body) != "answer" {
				return fmt.Errorf("answered %q, %w", body, err)
			}
			return err
		}, []any{"forward", request}},
	} {
		t.Run(name, func(t *testing.T) {
			b := &broker{results: make([]error, 2)}
			remote, _ := served(t, b)
			if err := c.call(remote); err != nil {
				t.Fatal(err)
			}
			if !reflect.DeepEqual(b.asked, c.want) {
				t.Errorf("asked %+v, want %+v", b.asked, c.want)
			}
		})
	}
}

// What a caller branches on is found on the other side, and nothing else is.
func TestErrorsKeepTheirMeaning(t *testing.T) {
	sentinels := []error{
		peer.ErrNotHere, peer.ErrOtherEpoch, peer.ErrUnreachable, coordinator.ErrLoading, coordinator.ErrNotCoordinator, group.ErrNotAvailable,
		coordinator.ErrInvalidTransactionRequest, coordinator.ErrInvalidProducerEpoch, coordinator.ErrInvalidTransactionState,
		coordinator.ErrInvalidProducerIDMapping, coordinator.ErrConcurrentTransactions, coordinator.ErrProducerFenced,
	}
	b := &broker{}
	remote, _ := served(t, b)
	ctx := t.Context()
	for _, sent := range append(sentinels[:2:2], append(sentinels[3:],
		errors.New("disk is on fire"), &peer.NotHereError{Leader: 3, Epoch: 9},
		fmt.Errorf("%w: %w", coordinator.ErrInvalidProducerEpoch, coordinator.ErrProducerFenced), errors.New("no \xff text"))...) {
		wrapped := fmt.Errorf("there: %w", sent)
		b.err, b.results = wrapped, []error{nil, wrapped}
		whole := remote.MarkOffsets(ctx, 0, coordinator.Marker{})
		parts := remote.WriteMarkers(ctx, coordinator.Marker{}, make([]coordinator.TransactionPartition, 2))
		if parts[0] != nil {
			t.Errorf("%v: a partition without it has %v", sent, parts[0])
		}
		for _, got := range []error{whole, parts[1]} {
			if got == nil || !strings.Contains(got.Error(), strings.ToValidUTF8(wrapped.Error(), "\uFFFD")) {
				t.Errorf("%v arrives as %v", sent, got)
			}
			for _, sentinel := range sentinels {
				if errors.Is(got, sentinel) != errors.Is(sent, sentinel) {
					t.Errorf("%v arrives as %v, which is %v: %v", sent, got, sentinel, errors.Is(got, sentinel))
				}
			}
			var want, elsewhere *peer.NotHereError
			if errors.As(sent, &want) && (!errors.As(got, &elsewhere) || *elsewhere != *want) {
				t.Errorf("the leader arrives as %v", elsewhere)
			}
		}
	}
}

// Whether something was begun decides which error a client gets.
func TestUnreachable(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	if err := at(http.DefaultClient, address).Release(t.Context(), peer.Key{}, 1); !errors.Is(err, peer.ErrUnreachable) {
		t.Errorf("nobody listens: %v", err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		connection, _, err := http.NewResponseController(w).Hijack()
		if err == nil {
			_ = connection.Close()
		}
	}))
	defer server.Close()
	err = at(server.Client(), server.Listener.Addr().String()).Release(t.Context(), peer.Key{}, 1)
	if err == nil || errors.Is(err, peer.ErrUnreachable) {
		t.Errorf("the connection ended without an answer: %v", err)
	}
}

func TestConnectionThatEndsBeforeItsFirstRequestIsUnreachable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, theirs) }()
		transport := &http.Transport{
			Protocols:   new(http.Protocols),
			DialContext: func(context.Context, string, string) (net.Conn, error) { return ours, nil },
		}
		transport.Protocols.SetUnencryptedHTTP2(true)
		ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) {
			_ = theirs.Close()
			synctest.Wait()
		}})
		_, err := at(&http.Client{Transport: transport}, "peer:1").Forward(ctx, peer.Request{})
		if !errors.Is(err, peer.ErrUnreachable) {
			t.Errorf("got %v, want ErrUnreachable", err)
		}
	})
}

func TestEndOfTheWait(t *testing.T) {
	remote, _ := served(t, &broker{hang: true})
	reason := errors.New("enough")
	ctx, cancel := context.WithCancelCause(t.Context())
	time.AfterFunc(10*time.Millisecond, func() { cancel(reason) })
	if err := remote.MarkOffsets(ctx, 0, coordinator.Marker{}); !errors.Is(err, reason) {
		t.Errorf("got %v", err)
	}
	for _, err := range remote.WriteMarkers(ctx, coordinator.Marker{}, make([]coordinator.TransactionPartition, 2)) {
		if !errors.Is(err, reason) {
			t.Errorf("got %v", err)
		}
	}
}

func TestAnswersThatAreTooShort(t *testing.T) {
	remote, _ := served(t, &broker{results: []error{nil}})
	errs := remote.WriteMarkers(t.Context(), coordinator.Marker{}, make([]coordinator.TransactionPartition, 2))
	if len(errs) != 2 || errs[0] == nil || errs[1] == nil {
		t.Errorf("markers: %v", errs)
	}
	if _, err := remote.VerifyTransaction(t.Context(), coordinator.Verification{Partitions: make([]coordinator.TransactionPartition, 2)}); err == nil {
		t.Error("a verification of two partitions by one answer")
	}
}

// Every method can be called with curl, and what makes no sense is refused.
func TestPlainJSON(t *testing.T) {
	b := &broker{}
	_, url := served(t, b)
	for _, c := range []struct {
		method, body string
		status       int
	}{
		{"Release", `{"partition":3,"epoch":7}`, http.StatusOK},
		{"Release", `{"topicId":"no"}`, http.StatusBadRequest},
		{"WriteMarkers", `{}`, http.StatusBadRequest},
		{"WriteMarkers", `{"marker":{"producer":{"epoch":70000}}}`, http.StatusBadRequest},
		{"WriteMarkers", `{"marker":{},"partitions":[{"topicId":"no"}]}`, http.StatusBadRequest},
		{"MarkOffsets", `{"slot":1}`, http.StatusBadRequest},
		{"VerifyTransaction", `{"producer":{"epoch":-70000}}`, http.StatusBadRequest},
		{"ForgetTopic", `{"slots":[1],"topicId":"no"}`, http.StatusBadRequest},
		{"Forward", `{"apiKey":70000}`, http.StatusBadRequest},
		{"Forward", `{"apiKey":19}`, http.StatusOK},
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/kaas.peer.v1.PeerService/"+c.method, strings.NewReader(c.body))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", "application/json")
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		answer, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if response.StatusCode != c.status {
			t.Errorf("%s %s: %s %s", c.method, c.body, response.Status, answer)
		}
	}
}

// An older broker has no route for the method, and must not be asked anything else in its place.
func TestAnOlderPeerFailsAnAdd(t *testing.T) {
	b := &broker{}
	mux := http.NewServeMux()
	path, handler := peer.NewHandler(b)
	mux.Handle(path, handler)
	mux.Handle(path+"AddToTransaction", http.NotFoundHandler())
	server := httptest.NewServer(mux)
	defer server.Close()
	_, err := at(server.Client(), server.Listener.Addr().String()).AddToTransaction(t.Context(), coordinator.Verification{TransactionalID: "tx"})
	if err == nil || b.asked != nil {
		t.Errorf("error %v, and the peer was asked %v", err, b.asked)
	}
}
