package broker

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// expectKinds checks the kinds in a broker's /healthz, in alphabetical order.
func (r *ruled) expectKinds(n *node, want ...declare.ProblemKind) {
	r.t.Helper()
	var got []declare.ProblemKind
	report := n.Report()
	for _, p := range report.ProblemList {
		got = append(got, declare.ProblemKind(p.Kind))
	}
	if !slices.Equal(slices.Compact(got), want) {
		r.t.Errorf("broker %d lists %+v, want %v", report.BrokerID, report.ProblemList, want)
	}
}

func (m *mirrored) awaitProblem(kind declare.ProblemKind) {
	m.t.Helper()
	m.await(func(adminapi.MirrorStatus) bool {
		return slices.ContainsFunc(m.at.observed.Problems.List(), func(p declare.Problem) bool { return p.Kind == kind })
	})
}

func TestMissingControllerIsAProblem(t *testing.T) {
	playFaulty(t, 2, nil, func(f *faulty) {
		controller, others := f.roles()
		f.disturb(func(op vfs.Op) error { // no claim can be made
			if op.Kind == vfs.OpMkdir {
				return syscall.EACCES
			}
			return nil
		}, others...)
		controller.stop()
		time.Sleep(time.Minute)
		kinds := fmt.Sprint(others[0].Report().ProblemList)
		if others[0].Report().Status != "degraded" || !strings.Contains(kinds, "NoController") || !strings.Contains(kinds, "{Partition") {
			f.t.Errorf("without a controller: %s", kinds)
		}
		f.disturb(func(vfs.Op) error { return nil }, others...)
		time.Sleep(time.Minute)
		f.expectKinds(others[0], declare.BrokerFenced)
	})
}

func TestCutBetweenTwoBrokersIsAProblem(t *testing.T) {
	playFaulty(t, 3, nil, func(f *faulty) {
		_, others := f.roles()
		f.network.Cut(others[0].host, others[1].host)
		time.Sleep(50 * time.Second)
		f.expectKinds(others[0], declare.BrokerUnreachable)
		f.network.Mend(others[0].host, others[1].host)
		time.Sleep(20 * time.Second)
		f.expectKinds(others[0])
	})
}

func TestConnectionLimitsAreProblems(t *testing.T) {
	for setting, want := range map[string]declare.ProblemKind{
		"max.connections=1":                         declare.ConnectionsWaiting,
		"listener.name.plaintext.max.connections=1": declare.ConnectionsWaiting,
		"max.connections.per.ip=1":                  declare.ConnectionsRefused,
	} {
		playFaulty(t, 1, func(f *faulty) { f.single, f.overrides = true, []string{setting} }, func(f *faulty) {
			connect := func() net.Conn {
				conn, err := f.network.Host("10.0.1.1").Dial(f.t.Context(), "tcp", "10.0.0.1:9092")
				must.Succeed(f.t, err)
				time.Sleep(time.Second)
				return conn
			}
			first := connect()
			f.expectKinds(f.nodes[0])
			defer connect().Close()
			if want == declare.ConnectionsWaiting {
				time.Sleep(6 * time.Second)
			}
			f.expectKinds(f.nodes[0], want)
			must.Succeed(f.t, f.nodes[0].Ready())
			first.Close()
			time.Sleep(6 * time.Second)
			f.expectKinds(f.nodes[0])
		})
	}
}

func TestVolumeThatIsBeingOpenedIsNoProblem(t *testing.T) {
	slowToOpen := func(f *faulty) {
		server := fileserver.New(fileserver.Policy{})
		f.bulk = func(node int) vfs.FS {
			time.Sleep(1500 * time.Millisecond)
			return server.Client(fmt.Sprint(node)).Process(fmt.Sprint(node))
		}
	}
	playFaulty(t, 1, slowToOpen, func(f *faulty) {
		n := f.start()
		if _, err := n.stores.Volumes.Volume("bulk"); err == nil {
			f.t.Fatal("the volume is open already")
		}
		f.expectKinds(n)
		dirs := f.request(n, &kmsg.DescribeLogDirsRequest{Version: 4}).(*kmsg.DescribeLogDirsResponse).Dirs
		if len(dirs) != 2 || dirs[1].ErrorCode != 0 {
			f.t.Errorf("log directories: %+v", dirs)
		}
	})
}

// The command of v0.0.4 would fail for a warning.
func TestReleasedKeyOfProblemsHasNoWarnings(t *testing.T) {
	playFaulty(t, 1, nil, func(f *faulty) {
		f.nodes[0].SetProblems("test", []declare.Problem{{Kind: declare.MirrorBehind}, {Kind: declare.MirrorStalled}})
		for key, want := range map[string]int{"kaas.problems": 1, "kaas.problems.all": 2} {
			response := f.request(f.nodes[0], &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
				{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "0", ConfigNames: []string{key}},
			}}).(*kmsg.DescribeConfigsResponse)
			if got := *response.Resources[0].Configs[0].Value; strings.Count(got, "Mirror") != want {
				f.t.Errorf("%s is %s", key, got)
			}
		}
	})
}
