package clientconfig_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

func TestTokenRequestIsRetriedUnlessRefused(t *testing.T) {
	const disconnect, hang = 0, 1
	for status, want := range map[int]string{500: "token2", 503: "token2", 429: "token2", disconnect: "token2", hang: "token2", 401: "status 401"} {
		var requests atomic.Int32
		withTokenEndpoint(t, func(w http.ResponseWriter, _ *http.Request) {
			switch n := requests.Add(1); {
			case n > 1:
				fmt.Fprintf(w, `{"access_token":"token%d"}`, n)
			case status == hang:
				time.Sleep(time.Minute)
			case status == disconnect:
				panic(http.ErrAbortHandler)
			default:
				w.WriteHeader(status)
			}
		}, func(t *testing.T, in clientconfig.Inline) {
			if got := firstMessage(t.Context(), in); !strings.Contains(got, want) {
				t.Errorf("after status %d: %q, want %q", status, got, want)
			}
		})
	}
}

// serveMetadata is a broker that knows only ApiVersions, and version 0 of Metadata.
func serveMetadata(conn net.Conn) {
	defer conn.Close()
	var size uint32
	for binary.Read(conn, binary.BigEndian, &size) == nil {
		request := make([]byte, size)
		io.ReadFull(conn, request)
		response := kmsg.ResponseForKey(int16(request[1]))
		response.SetVersion(int16(request[3]))
		if versions, is := response.(*kmsg.ApiVersionsResponse); is {
			versions.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.Metadata)}}
		}
		body := response.AppendTo(request[4:8:8])
		conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	}
}

func TestConnectSurvivesOneTransientError(t *testing.T) {
	for _, fault := range []string{"DNS", "disconnect", "dial timeout", "no response"} {
		synctest.Test(t, func(t *testing.T) {
			defer time.Sleep(time.Minute) // lets the client's goroutines end
			began := time.Now()
			dial := func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				switch {
				case time.Since(began) > 0:
					go serveMetadata(server)
				case fault == "dial timeout":
					return nil, &net.OpError{Op: "dial", Err: context.DeadlineExceeded}
				case fault == "no response":
					go io.Copy(io.Discard, server)
				case fault == "DNS":
					return nil, &net.OpError{Op: "dial", Err: &net.DNSError{IsTemporary: true}}
				default:
					go func() {
						server.Read(make([]byte, 1000))
						server.Close()
					}()
				}
				return client, nil
			}
			client, err := clientconfig.Cluster{Servers: []string{"kafka.test:9092"}, ClientConfig: &clientconfig.File{Dial: dial}}.Connect(t.Context())
			if err != nil {
				t.Errorf("%s: %v", fault, err)
				return
			}
			client.Close()
		})
	}
}
