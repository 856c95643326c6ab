package overload

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-codec"
)

// lists returns the path of field indexes to each list of a message, also to nested ones.
func lists(message reflect.Type) (paths [][]int) {
	for i := range message.NumField() {
		field := message.Field(i).Type
		if field.Kind() == reflect.Slice && field.Elem().Kind() != reflect.Uint8 {
			paths = append(paths, []int{i})
		}
		if field.Kind() == reflect.Slice || field.Kind() == reflect.Pointer {
			field = field.Elem()
		}
		if field.Kind() == reflect.Struct && field != reflect.TypeFor[kmsg.Tags]() {
			for _, inner := range lists(field) {
				paths = append(paths, append([]int{i}, inner...))
			}
		}
	}
	return paths
}

// fillList gives the list at a path so many different entries, and each list above it one. It returns
// the list's name.
func fillList(message reflect.Value, path []int, count int) string {
	name, field := message.Type().Field(path[0]).Name, message.Field(path[0])
	if len(path) == 1 {
		field.Set(reflect.MakeSlice(field.Type(), count, count))
		for i := range count {
			fillEntry(field.Index(i), i, "name-"+strconv.Itoa(i))
		}
		return name
	}
	switch field.Kind() {
	case reflect.Slice:
		field.Set(reflect.MakeSlice(field.Type(), 1, 1))
		field = field.Index(0)
	case reflect.Pointer:
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	default:
	}
	fillEntry(field, 0, topic)
	return name + "." + fillList(field, path[1:], count)
}

func fillEntry(entry reflect.Value, index int, text string) {
	switch value := entry.Addr().Interface().(type) {
	case *string:
		*value = text
	case **string:
		*value = &text
	case *int32:
		*value = int32(index)
	case interface{ Default() }:
		value.Default()
		for field, inner := range entry.Fields() {
			isText := field.Type == reflect.TypeFor[string]() || field.Type == reflect.TypeFor[*string]()
			if isText || field.Name == "Partition" {
				fillEntry(inner, index, text)
			}
		}
	}
}

// dense is a request whose one list is long.
type dense struct {
	key, version int16
	path         []int
}

// frame also returns the request's name, and is nil if its version lacks the list.
func (d dense) frame(count int) (frame []byte, name string) {
	request := kmsg.RequestForKey(d.key)
	message := reflect.ValueOf(request).Elem()
	fillEntry(message, 0, "id")
	request.SetVersion(d.version)
	if timed, has := request.(kmsg.SetTimeoutRequest); has {
		timed.SetTimeout(1000)
	}
	if produce, is := request.(*kmsg.ProduceRequest); is {
		produce.Acks = -1
	}
	name = fmt.Sprintf("%s v%d %s", kmsg.NameForKey(d.key), d.version, fillList(message, d.path, count))
	frame = rawconn.Encode(request, "dense", 1)
	if len(frame) < count {
		return nil, name
	}
	return frame, name
}

// denseRequests has each list of each API that the broker offers, in every version or in the newest.
func denseRequests(t *testing.T, address string, everyVersion bool) (all []dense) {
	t.Helper()
	offered, err := ask[*kmsg.ApiVersionsResponse](address, &kmsg.ApiVersionsRequest{})
	must.Succeed(t, err)
	for _, api := range offered.ApiKeys {
		spec, _ := codec.Latest().Lookup(api.ApiKey)
		lowest := api.MaxVersion
		if everyVersion {
			lowest = spec.MinVersion
		}
		for version := lowest; version <= api.MaxVersion; version++ {
			for _, path := range lists(reflect.TypeOf(kmsg.RequestForKey(api.ApiKey)).Elem()) {
				all = append(all, dense{api.ApiKey, version, path})
			}
		}
	}
	return all
}

// sendDense fails only if the broker neither answers nor refuses. A client that does not read leaves
// its connection open.
func sendDense(t *testing.T, address string, frame []byte, reads bool) (conn *rawconn.Conn, answered bool) {
	t.Helper()
	conn, err := rawconn.Dial(address, "dense", clientTimeout)
	if err != nil {
		t.Error(err)
		return nil, false
	}
	_ = conn.SetWriteDeadline(time.Now().Add(2 * clientTimeout))
	_, err = conn.Write(frame)
	if err == nil && reads {
		_, err = conn.Receive(2 * clientTimeout)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error(err)
	}
	return conn, err == nil
}

// sendAll sends a frame from several clients at once, of which every fourth never reads.
func sendAll(t *testing.T, address string, frame []byte, clients int) (answered bool) {
	t.Helper()
	conns := make([]*rawconn.Conn, clients)
	together(clients, func(i int) {
		conn, read := sendDense(t, address, frame, i%4 != 3)
		conns[i] = conn
		if i == 0 {
			answered = read
		}
	})
	for _, conn := range conns {
		if conn != nil {
			conn.Close()
		}
	}
	return answered
}

func TestLongestListsAreAnsweredOrRefused(t *testing.T) {
	testtier.Nightly(t)
	// At 256 MiB a request may have about 52,000 entries.
	const admitted, excessive = 50_000, 200_000
	p := startPods(t, 1, 256*mib, map[string]string{"auto.create.topics.enable": "false"})
	p.createWide(t, 10)
	address, slowest, answers := p.Bootstrap(), time.Duration(0), 0
	only := os.Getenv("KAAS_API")
	for _, d := range denseRequests(t, address, true) {
		frame, name := d.frame(admitted)
		if frame == nil || !strings.HasPrefix(name, only) {
			continue
		}
		began := time.Now()
		if sendAll(t, address, frame, 1) {
			answers++
		}
		took := time.Since(began)
		if took > slowest || took > time.Second {
			t.Logf("%s took %v", name, took)
		}
		slowest = max(slowest, took)
		if spec, _ := codec.Latest().Lookup(d.key); d.version == spec.MaxVersion || testtier.Soaking() {
			sendAll(t, address, frame, harness.Rounds(8, 20))
			if frame, _ = d.frame(excessive); sendAll(t, address, frame, 1) {
				t.Errorf("%s was answered with %d entries", name, excessive)
			}
		}
		if _, left := p.Brokers[0].Left(); left || t.Failed() {
			t.Fatalf("after %s; the broker has ended: %v", name, left)
		}
	}
	wantAlive(t, p.Brokers...)
	t.Logf("%d requests were answered", answers)
	if answers == 0 {
		t.Error("every request was refused")
	}
}

func TestProduceWithMillionsOfPartitionsIsRefused(t *testing.T) {
	p := startPods(t, 1, 1024*mib, nil)
	p.createWide(t, 1)
	request := produceOne(t, topic, 0)
	small := rawconn.Encode(request, "dense", 1)
	request.Topics[0].Partitions = make([]kmsg.ProduceRequestTopicPartition, 4_000_000)
	if sendAll(t, p.Bootstrap(), rawconn.Encode(request, "dense", 1), 4) {
		t.Error("the request was answered")
	}
	if !sendAll(t, p.Bootstrap(), small, 1) {
		t.Error("a usual request was refused")
	}
	wantAlive(t, p.Brokers...)
	if log := p.Brokers[0].Log(); !strings.Contains(log, "Produce with 4000001 list entries") {
		t.Errorf("the log does not say why:\n%s", log)
	}
}

func TestPollingConnectionsWaitForMemory(t *testing.T) {
	p := startPods(t, 1, 128*mib, nil)
	address := p.Bootstrap()
	request := poll(p.createWide(t, 400)[address], time.Minute)
	conns := make([]*rawconn.Conn, 800)
	for i := range conns {
		conns[i] = dial(t, address)
		must.Succeed(t, conns[i].Send(request))
	}
	p.wantProblem(t, "ShortOfMemory", "new connections wait, and large requests wait")
	// The first polls end early, because others need their memory.
	_, _, err := conns[0].Response(request, clientTimeout)
	must.Succeed(t, err)
	wantAlive(t, p.Brokers...)
}

// Consoles describe the settings of all topics in one request.
func TestSettingsOfAllTopicsFitIntoOneResponse(t *testing.T) {
	testtier.Nightly(t)
	const topics = 1100 // almost as many as these brokers accept
	p := startPods(t, 3, 128*mib, nil)
	describe := &kmsg.DescribeConfigsRequest{Version: 4, IncludeSynonyms: true}
	for i := range topics {
		name := fmt.Sprint("topic-", i)
		must.Succeed(t, createTopic(p.Brokers[0].Bootstrap(), name, 1))
		describe.Resources = append(describe.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
	}
	response, err := ask[*kmsg.DescribeConfigsResponse](p.Brokers[0].Bootstrap(), describe)
	must.Succeed(t, err)
	if last := response.Resources[topics-1]; last.ErrorCode != 0 || len(last.Configs) == 0 {
		t.Errorf("the last topic has error code %d and %d settings", last.ErrorCode, len(last.Configs))
	}
	wantAlive(t, p.Brokers...)
}
