package session_test

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// These tests cover the options of the whole module, because this package depends on most others.

func valueOf[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		must.Succeed(t, err)
		return value
	}
}

// isRefused fails the test unless there is an error exactly for the required fields.
func isRefused(t *testing.T, err error, field string, required ...string) bool {
	t.Helper()
	if (err != nil) != slices.Contains(required, field) {
		t.Fatalf("error: %v", err)
	}
	return err != nil
}

// runFor ends run after a time, and returns its error.
func runFor(t *testing.T, limit time.Duration, run func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return run(ctx)
}

func TestAssignmentZeroOptions(t *testing.T) {
	eachField(t, func(t *testing.T, field string, leaveOut func(*assignment.Options)) {
		dir := valueOf(vfs.NewMem(0).OpenDir("."))(t)
		valueOf(assignment.Open(dir, assignment.Options{Epoch: 1}))(t).Close()
		o := assignment.Options{Epoch: 2, Controller: 1}
		leaveOut(&o)
		assignments, err := assignment.Open(dir, o)
		if isRefused(t, err, field, "Epoch") {
			return
		}
		valueOf(assignments.Change(t.Context(), func(d *assignment.Draft) error { d.Put(topic("t", 1)); return nil }))(t)
		assignments.Close()
		next := valueOf(assignment.Open(dir, assignment.Options{Epoch: 3}))(t)
		defer next.Close()
		if len(next.Current().Topics()) != 1 {
			t.Error("the topic is lost")
		}
	})
}

func TestPolicyZeroOptions(t *testing.T) {
	eachField(t, func(t *testing.T, field string, leaveOut func(*policy.Options)) {
		dir := valueOf(vfs.NewMem(0).OpenDir("."))(t)
		valueOf(policy.Open(dir, policy.Options{Epoch: 1}))(t).Close()
		o := policy.Options{Epoch: 2}
		leaveOut(&o)
		policyStore, err := policy.Open(dir, o)
		if isRefused(t, err, field, "Epoch") {
			return
		}
		valueOf(policyStore.Change(t.Context(), func(p *policy.Policy) error {
			p.Settings = map[string]map[string]string{"1": {"a": "b"}}
			return nil
		}))(t)
		policyStore.Close()
		next := valueOf(policy.Open(dir, policy.Options{Epoch: 3}))(t)
		defer next.Close()
		if len(next.Current().Settings) != 1 {
			t.Error("the setting is lost")
		}
	})
}

func TestTrustZeroOptions(t *testing.T) {
	eachField(t, func(t *testing.T, field string, leaveOut func(*trust.Options)) {
		o := trust.Options{Root: valueOf(vfs.NewMem(0).OpenDir("."))(t), ClusterID: "c", Node: 1, Now: time.Now}
		must.Succeed(t, trust.MakeKey(o.Root, 1))
		leaveOut(&o)
		_, err := trust.Open(t.Context(), o)
		isRefused(t, err, field, "Root")
	})
}

// A broker stands by while another is controller, and then succeeds it.
func TestElectionZeroOptions(t *testing.T) {
	eachField(t, func(t *testing.T, field string, leaveOut func(*election.Options)) {
		synctest.Test(t, func(t *testing.T) {
			disk, no := vfs.NewMem(0), func() bool { return false }
			var served [3]atomic.Bool
			options := func(node int32) election.Options {
				dir := valueOf(clusterdir.Open(t.Context(), disk, clusterdir.Options{}))(t)
				t.Cleanup(func() { dir.Close() })
				return election.Options{
					Dir: dir, Node: node, Incarnation: int64(node), Address: "broker:9094", Reached: no, InSession: no,
					Ask: func(context.Context, string) error { return nil },
					Serve: func(ctx context.Context, _ election.Term) error {
						served[node].Store(true)
						<-ctx.Done()
						return nil
					},
				}
			}
			first := election.New(options(1))
			start(t, func(context.Context) error { return runFor(t, 20*time.Second, first.Run) })
			time.Sleep(10 * time.Second)
			o := options(2)
			leaveOut(&o)
			err := runFor(t, 30*time.Second, election.New(o).Run)
			if !isRefused(t, err, field, "Dir") && served[2].Load() != (o.Serve != nil) {
				t.Errorf("served: %t", served[2].Load())
			}
		})
	})
}

// A broker joins a controller, and is assigned the only partition.
func TestSessionZeroOptions(t *testing.T) {
	type options struct {
		ActiveController active.Options
		Server           session.ServerOptions
		Client           session.ClientOptions
	}
	eachField(t, func(t *testing.T, field string, leaveOut func(*options)) {
		if field == "Client.Dial" {
			t.Skip("the default, TCP, does not reach a network in memory")
		}
		synctest.Test(t, func(t *testing.T) {
			dir, network := valueOf(vfs.NewMem(0).OpenDir("."))(t), memnet.New()
			assignments := valueOf(assignment.Open(dir, assignment.Options{Epoch: 1, Controller: 1}))(t)
			defer assignments.Close()
			policies := valueOf(policy.Open(dir, policy.Options{Epoch: 1}))(t)
			defer policies.Close()
			orders := topic("orders", 1)
			orders.Partitions[0] = assignment.Partition{Assigned: assignment.NoBroker, Leader: assignment.NoBroker}
			assignments.Tell(func(d *assignment.Draft) { d.Put(orders); d.SetPolicy(policies.Current().Version) })
			c := &controller{node: 1, current: assignments.Current(), host: network.Host("10.0.0.1")}
			b := newBroker(t, network, c)
			b.options.Hello.Peer = "" // nothing dials it
			o := options{
				ActiveController: active.Options{Node: 1, Assignments: assignments, DirectoryHeartbeats: func() []active.DirectoryHeartbeat { return nil }, GraceEnd: time.Now().Add(time.Hour)},
				Server:           session.ServerOptions{ClusterID: "c", Current: assignments.Current, Controller: b.options.Controller, IsActive: func() bool { return true }},
				Client:           b.options,
			}
			leaveOut(&o)
			c.server = session.NewServer(o.Server)
			defer listen(t, c, nil)()
			web := session.NewHTTPClient(nil, b.host.Dial)
			defer web.CloseIdleConnections()
			operator := controllerv1.NewControllerServiceClient(web, "http://"+c.address())
			valueOf(operator.DescribeCluster(t.Context(), &controllerv1.DescribeClusterRequest{}))(t)

			active, ended := active.New(o.ActiveController), make(chan error, 1)
			defer c.server.Open(active, assignments.Current, policies.Current)()
			go func() { ended <- runFor(t, 5*time.Second, active.Run) }()
			err := errors.Join(runFor(t, 5*time.Second, session.NewClient(o.Client).Run), <-ended)
			if isRefused(t, err, field, "ActiveController", "ActiveController.Assignments", "Client", "Client.Controller", "Client.Apply", "Client.Report") {
				return
			}
			if seen := b.seen(); len(seen) == 0 || seen[len(seen)-1].Topics()[0].Partitions[0].Assigned != o.Client.Hello.Node {
				t.Error("the broker was not assigned the partition")
			}
		})
	})
}

// eachField runs test for each exported field of T, including nested ones, and once for none.
// leaveOut sets that field to its zero value.
func eachField[T any](t *testing.T, test func(t *testing.T, field string, leaveOut func(*T))) {
	t.Run("complete", func(t *testing.T) { test(t, "", func(*T) {}) })
	var visit func(prefix string, parent []int, of reflect.Type)
	visit = func(prefix string, parent []int, of reflect.Type) {
		for f := range of.Fields() {
			if !f.IsExported() {
				continue
			}
			name, index := prefix+f.Name, slices.Concat(parent, f.Index)
			t.Run(name, func(t *testing.T) {
				test(t, name, func(o *T) { reflect.ValueOf(o).Elem().FieldByIndex(index).SetZero() })
			})
			if f.Type.Kind() == reflect.Struct {
				visit(name+".", index, f.Type)
			}
		}
	}
	visit("", nil, reflect.TypeFor[T]())
}
