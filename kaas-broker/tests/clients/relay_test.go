package clients

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// relay is the network between a client and its brokers. It can delay the client's requests, and
// counts the errors of EndTxn and TxnOffsetCommit.
type relay struct {
	t       *testing.T
	running sync.WaitGroup

	mu     sync.Mutex
	hooks  map[kmsg.Key]func(relayed) (passes bool)
	last   map[kmsg.Key]relayed
	errors map[relayedError]int
}

type relayedError struct {
	key  kmsg.Key
	code int16
}

// relayed is a request with its size prefix, and its connection to the broker.
type relayed struct {
	frame     []byte
	broker    net.Conn
	responses <-chan int16 // has the error code, once the relay has delayed the request
}

func (r relayed) key() kmsg.Key { return kmsg.Key(binary.BigEndian.Uint16(r.frame[4:])) }

func newRelay(t *testing.T) *relay {
	r := &relay{t: t, hooks: map[kmsg.Key]func(relayed) bool{}, last: map[kmsg.Key]relayed{}, errors: map[relayedError]int{}}
	t.Cleanup(r.running.Wait)
	return r
}

// listen opens an address that leads to a broker.
func (r *relay) listen(broker string) net.Listener {
	listener, err := (&net.ListenConfig{}).Listen(r.t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		r.t.Fatal(err)
	}
	r.closeAtEnd(listener)
	r.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			r.closeAtEnd(client)
			r.running.Go(func() { r.serve(client, broker) })
		}
	})
	return listener
}

func (r *relay) closeAtEnd(c io.Closer) {
	r.running.Go(func() {
		<-r.t.Context().Done()
		_ = c.Close()
	})
}

func (r *relay) dial(address string) (net.Conn, error) {
	conn, err := (&net.Dialer{}).DialContext(r.t.Context(), "tcp", address)
	if err == nil {
		r.closeAtEnd(conn)
	}
	return conn, err
}

// serve forwards requests. After a delayed one it closes only the client's side.
func (r *relay) serve(client net.Conn, address string) {
	defer client.Close()
	broker, err := r.dial(address)
	if err != nil {
		return
	}
	var asked sync.Map // of relayed, by correlation id
	late := make(chan int16, 1)
	r.running.Go(func() { r.answer(client, broker, &asked, late) })
	for {
		frame, err := readSized(client)
		if err != nil {
			_ = broker.Close()
			return
		}
		request := relayed{frame: frame, broker: broker}
		delayed := relayed{frame: frame, broker: broker, responses: late}
		asked.Store(string(frame[8:12]), delayed)
		if hook := r.note(request); hook != nil && !hook(delayed) {
			return
		}
		asked.Store(string(frame[8:12]), request)
		if _, err := broker.Write(frame); err != nil {
			return
		}
	}
}

// answer forwards responses, except that to a delayed request.
func (r *relay) answer(client, broker net.Conn, asked *sync.Map, late chan<- int16) {
	defer client.Close()
	for {
		frame, err := readSized(broker)
		if err != nil {
			return
		}
		found, _ := asked.LoadAndDelete(string(frame[4:8]))
		request := found.(relayed)
		code := r.errorCode(request, frame)
		if request.responses != nil {
			late <- code
			return
		}
		r.count(request.key(), code)
		_, _ = client.Write(frame)
	}
}

func readSized(conn net.Conn) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(conn, size[:]); err != nil {
		return nil, err
	}
	frame := append(size[:], make([]byte, binary.BigEndian.Uint32(size[:]))...)
	_, err := io.ReadFull(conn, frame[len(size):])
	return frame, err
}

// errorCode reads a response to EndTxn or TxnOffsetCommit. Any other counts as a success.
func (r *relay) errorCode(request relayed, frame []byte) int16 {
	if request.key() != kmsg.EndTxn && request.key() != kmsg.TxnOffsetCommit {
		return 0
	}
	response := request.key().Response()
	response.SetVersion(int16(binary.BigEndian.Uint16(request.frame[6:])))
	body := frame[8:]
	if response.IsFlexible() {
		body = body[1:] // The header has no tags.
	}
	if err := response.ReadFrom(body); err != nil {
		r.t.Error(err)
		return 0
	}
	if ended, is := response.(*kmsg.EndTxnResponse); is {
		return ended.ErrorCode
	}
	return response.(*kmsg.TxnOffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
}

func (r *relay) count(key kmsg.Key, code int16) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if code != 0 {
		r.errors[relayedError{key, code}]++
	}
}

// takeErrors returns the errors that the client has received since the last call.
func (r *relay) takeErrors() map[relayedError]int {
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := r.errors
	r.errors = map[relayedError]int{}
	return taken
}

// note remembers a request, and returns the hook that waits for it, if any.
func (r *relay) note(request relayed) func(relayed) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	hook := r.hooks[request.key()]
	delete(r.hooks, request.key())
	r.last[request.key()] = request
	return hook
}

func (r *relay) hook(key kmsg.Key, hook func(relayed) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hooks[key] = hook
}

// before calls f before the next request of an API is forwarded.
func (r *relay) before(key kmsg.Key, f func()) {
	r.hook(key, func(relayed) bool {
		f()
		return true
	})
}

// delay holds the next request of an API back, and disconnects its client. deliver sends the request
// on, and returns the error code of its response.
func (r *relay) delay(key kmsg.Key) (deliver func() int16) {
	held := make(chan relayed, 1)
	r.hook(key, func(request relayed) bool {
		held <- request
		return false
	})
	return func() int16 {
		request := <-held
		if _, err := request.broker.Write(request.frame); err != nil {
			r.t.Error(err)
		}
		select {
		case code := <-request.responses:
			return code
		case <-time.After(time.Minute):
			r.t.Errorf("the late %s gets no response", key.Name())
			return 0
		}
	}
}

// repeat sends the client's last request of an API again, on a new connection.
func (r *relay) repeat(key kmsg.Key) {
	r.mu.Lock()
	request := r.last[key]
	r.mu.Unlock()
	conn, err := r.dial(request.broker.RemoteAddr().String())
	if err == nil {
		_, err = conn.Write(request.frame)
	}
	if err == nil {
		_, err = readSized(conn)
	}
	if err != nil {
		r.t.Errorf("repeat %s: %v", key.Name(), err)
	}
}
