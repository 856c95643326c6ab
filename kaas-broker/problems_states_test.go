package broker_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// expectKinds checks the kinds in a broker's /healthz, in alphabetical order.
func (f *fixture) expectKinds(n *node, want ...declare.ProblemKind) {
	f.t.Helper()
	var got []declare.ProblemKind
	report := n.Report()
	for _, p := range report.ProblemList {
		got = append(got, declare.ProblemKind(p.Kind))
	}
	if !slices.Equal(slices.Compact(got), want) {
		f.t.Errorf("broker %d lists %+v, want %v", report.BrokerID, report.ProblemList, want)
	}
}

func (m *mirrored) awaitProblem(kind declare.ProblemKind) {
	m.t.Helper()
	m.await(func(adminapi.MirrorStatus) bool {
		return slices.ContainsFunc(m.at.parts.Observed.Problems.List(), func(p declare.Problem) bool { return p.Kind == kind })
	})
}

func TestMissingControllerIsAProblem(t *testing.T) {
	playCluster(t, 2, nil, func(f *fixture) {
		controller, others := f.roles()
		f.disturb(func(op vfs.Op) error { // no claim can be made
			if op.Kind == vfs.OpMkdir {
				return syscall.EACCES
			}
			return nil
		}, others...)
		controller.process.Terminate()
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
	playCluster(t, 3, nil, func(f *fixture) {
		_, others := f.roles()
		f.cut(others[0], others[1])
		time.Sleep(50 * time.Second)
		f.expectKinds(others[0], declare.BrokerUnreachable)
		f.mend(others[0], others[1])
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
		playCluster(t, 1, func(f *fixture) { f.options.Single, f.overrides = true, []string{setting} }, func(f *fixture) {
			connect := func() net.Conn {
				conn, err := f.Client(2)(f.t.Context(), "tcp", f.nodes[0].process.Address())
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
	slowToOpen := func(f *fixture) {
		withBulk(f)
		f.adjust = func(_ *testcluster.Process, o *broker.Options) {
			open := o.OpenVolume
			o.OpenVolume = func(v config.Volume) (vfs.FS, error) {
				time.Sleep(1500 * time.Millisecond)
				return open(v)
			}
		}
	}
	playCluster(t, 1, slowToOpen, func(f *fixture) {
		n := f.start()
		if _, err := n.parts.Stores.Volumes.Volume("bulk"); err == nil {
			f.t.Fatal("the volume is open already")
		}
		f.expectKinds(n)
		dirs := f.request(n, &kmsg.DescribeLogDirsRequest{Version: 4}).(*kmsg.DescribeLogDirsResponse).Dirs
		if len(dirs) != 2 || dirs[1].ErrorCode != 0 {
			f.t.Errorf("log directories: %+v", dirs)
		}
	})
}

func TestOperationListsProblemsAndWarnings(t *testing.T) {
	playCluster(t, 1, nil, func(f *fixture) {
		f.nodes[0].SetProblems("test", []declare.Problem{{Kind: declare.MirrorBehind}, {Kind: declare.MirrorStalled}})
		listed, err := operate(f, f.nodes[0], adminapi.OpListProblems, adminapi.None{})
		must.Succeed(f.t, err)
		if got := fmt.Sprint(listed); strings.Count(got, "Mirror") != 2 {
			f.t.Errorf("the problems are %s", got)
		}
	})
}
