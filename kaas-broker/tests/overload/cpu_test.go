package overload

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const (
	consumers     = 2000 // each polls every broker
	idlePartition = 1200
	producers     = 480 // on each broker
	sendInterval  = 500 * time.Millisecond
	// The load lasts for loadTime, and then until each consumer has had a poll answered in full. How soon
	// that is depends on the processor.
	loadTime    = time.Minute
	maxLoadTime = 4 * time.Minute
)

// crowd is the clients of a starved cluster, and what they have seen.
type crowd struct {
	ctx     context.Context
	clients sync.WaitGroup

	polled, refused, failed atomic.Int64 // partitions; partitions with an error; requests
	starved                 atomic.Int64 // connections that have not had a poll answered in full

	mutex sync.Mutex
	waits []time.Duration // of the producers
}

func (c *crowd) consume(conn *rawconn.Conn, request *kmsg.FetchRequest) {
	frame, served := rawconn.Encode(request, "consumer", 1), false
	for c.ctx.Err() == nil {
		response := &kmsg.FetchResponse{Version: request.Version}
		if !c.call(conn, frame, response) {
			break
		}
		for _, topic := range response.Topics {
			if !served {
				c.starved.Add(-1)
			}
			served = true
			c.polled.Add(int64(len(topic.Partitions)))
			for i := range topic.Partitions {
				c.count(topic.Partitions[i].ErrorCode)
			}
		}
	}
}

func (c *crowd) produce(conn *rawconn.Conn, request *kmsg.ProduceRequest, phase time.Duration) {
	frame := rawconn.Encode(request, "producer", 1)
	for next := time.After(phase); c.ctx.Err() == nil; {
		<-next
		next = time.After(sendInterval)
		began, response := time.Now(), &kmsg.ProduceResponse{Version: request.Version}
		if !c.call(conn, frame, response) {
			return
		}
		c.count(response.Topics[0].Partitions[0].ErrorCode)
		c.mutex.Lock()
		c.waits = append(c.waits, time.Since(began))
		c.mutex.Unlock()
	}
}

// call is false after an error, or if the response came after the end of the load.
func (c *crowd) call(conn *rawconn.Conn, frame []byte, response kmsg.Response) bool {
	_, err := conn.Write(frame)
	var answer []byte
	if err == nil {
		answer, err = conn.Receive(clientTimeout)
	}
	if err == nil {
		_, err = rawconn.Decode(answer, response)
	}
	if c.ctx.Err() != nil {
		return false
	}
	if err != nil {
		c.failed.Add(1)
	}
	return err == nil
}

func (c *crowd) count(errorCode int16) {
	if errorCode != 0 {
		c.refused.Add(1)
	}
}

// awaitServed returns when each consumer is served, but not before loadTime, or when the load has ended.
func (c *crowd) awaitServed() {
	for next := time.After(loadTime); ; next = time.After(time.Second) {
		select {
		case <-c.ctx.Done():
			return
		case <-next:
		}
		if c.starved.Load() == 0 {
			return
		}
	}
}

// startCrowd connects all clients, calls limit, and starts the load.
func startCrowd(t *testing.T, p *pods, dial func(*testing.T, string) *rawconn.Conn, limit func()) *crowd {
	t.Helper()
	led := p.createWide(t, idlePartition)
	must.Succeed(t, createTopic(p.Brokers[0].Bootstrap(), "small", 12))
	p.AwaitBalance(t)
	c, begin := &crowd{}, make(chan struct{})
	var conns []*rawconn.Conn
	for address, partitions := range led {
		var writable []*kmsg.ProduceRequest
		for partition := range int32(12) {
			request := produceOne(t, "small", partition)
			response, err := ask[*kmsg.ProduceResponse](address, request)
			must.Succeed(t, err)
			if response.Topics[0].Partitions[0].ErrorCode == 0 {
				writable = append(writable, request)
			}
		}
		for i := range consumers + producers {
			conn := dial(t, address)
			conns = append(conns, conn)
			c.clients.Go(func() {
				<-begin
				if i < producers {
					c.produce(conn, writable[i%len(writable)], sendInterval*time.Duration(i)/producers)
				} else {
					c.consume(conn, poll(partitions, sendInterval))
				}
			})
		}
	}
	c.starved.Store(int64(consumers * len(led)))
	limit()
	ctx, cancel := context.WithTimeout(t.Context(), maxLoadTime)
	t.Cleanup(cancel)
	context.AfterFunc(ctx, func() {
		for _, conn := range conns {
			conn.Close()
		}
	})
	c.ctx = ctx
	close(begin)
	c.clients.Go(func() {
		c.awaitServed()
		cancel()
	})
	return c
}

// failedProbes asks each broker as the chart's liveness probe does, until the load ends.
func (c *crowd) failedProbes(t *testing.T, p *pods) (failed int) {
	t.Helper()
	const probeTimeout = 5 * time.Second
	for tick := time.Tick(time.Second); c.ctx.Err() == nil; <-tick {
		for _, b := range p.Brokers {
			began := time.Now()
			if !b.Live(t) || time.Since(began) > probeTimeout {
				failed++
			}
		}
	}
	return failed
}

func (p *pods) limitCPU(t *testing.T, millicores ...int) {
	t.Helper()
	for i, limit := range millicores {
		p.containers[i].LimitCPU(t, limit)
	}
}

// disruptions counts the ended sessions and the elections. Each fence ends a session.
func (p *pods) disruptions(t *testing.T) (count int64) {
	t.Helper()
	for _, b := range p.Brokers {
		count += int64(strings.Count(b.Log(), "session of a broker has ended"))
		report, err := b.Health()
		must.Succeed(t, err)
		count += *report.ControllerEpoch
	}
	return count
}

// addBusyNeighbors leaves the brokers about their CPU request. The clients are not starved, because
// they have a higher share.
func addBusyNeighbors(t *testing.T, p *pods) {
	t.Helper()
	for _, container := range p.containers {
		container.RequestCPU(t, 250)
	}
	neighbors := harness.NewContainer(t, 64*mib, 0)
	neighbors.RequestCPU(t, 500*runtime.NumCPU())
	shell := neighbors.Options(t, harness.Options{Binary: "/bin/sh"})
	for range runtime.NumCPU() {
		harness.Launch(t, harness.Command{Program: shell.Binary, Env: shell.Env, Arguments: []string{"-c", "while :; do :; done"}}, nil)
	}
}

func TestBrokersShortOfCPUAreOnlySlow(t *testing.T) {
	testtier.Nightly(t)
	for name, limit := range map[string]func(*testing.T, *pods){
		"200m":           func(t *testing.T, p *pods) { p.limitCPU(t, 200, 200, 200) },
		"100m":           func(t *testing.T, p *pods) { p.limitCPU(t, 100, 100, 100) },
		"TLS":            func(t *testing.T, p *pods) { p.limitCPU(t, 200, 200, 200) },
		"one broker":     func(t *testing.T, p *pods) { p.limitCPU(t, 200) },
		"busy neighbors": addBusyNeighbors,
	} {
		t.Run(name, func(t *testing.T) {
			p := startPods(t, 3, 1024*mib, nil)
			var before int64
			connect := dial
			if name == "TLS" {
				connect = p.dialTLS
			}
			c := startCrowd(t, p, connect, func() {
				before = p.disruptions(t)
				limit(t, p)
			})
			began := time.Now()
			probes := c.failedProbes(t, p)
			c.clients.Wait()
			seconds := time.Since(began).Seconds()
			p.limitCPU(t, 0, 0, 0)
			slices.Sort(c.waits)
			t.Logf("for %.0f s, %.0f partitions polled and %.0f batches produced a second; the producers' median wait is %v",
				seconds, float64(c.polled.Load())/seconds, float64(len(c.waits))/seconds, c.waits[len(c.waits)/2])
			wantAlive(t, p.Brokers...)
			for what, count := range map[string]int64{
				"ended sessions and elections": p.disruptions(t) - before, "failed probes": int64(probes),
				"errors of partitions": c.refused.Load(), "failed requests": c.failed.Load(), "consumers without an answer": c.starved.Load(),
			} {
				if count > 0 {
					t.Errorf("%d %s", count, what)
				}
			}
			p.wantProblem(t, "ShortOfCPU", "Fetch takes most")
		})
	}
}

func TestFrozenBrokerIsFencedUnderLoad(t *testing.T) {
	testtier.Nightly(t)
	p := startPods(t, 3, 1024*mib, nil)
	controller, victim := p.Controller(t), p.Follower(t)
	startCrowd(t, p, dial, func() { p.limitCPU(t, 200, 200, 200) })
	p.wantProblem(t, "ShortOfCPU", "")
	began := time.Now()
	victim.Freeze(t)
	defer victim.Thaw(t)
	harness.Eventually(t, clientTimeout, func() error {
		report, err := controller.Health()
		if err == nil && !strings.Contains(fmt.Sprint(report.ProblemList), "BrokerFenced") {
			err = fmt.Errorf("the controller lists only %v", report.ProblemList)
		}
		return err
	})
	t.Logf("the fence was listed after %v", time.Since(began))
}
