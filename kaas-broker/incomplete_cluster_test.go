package broker_test

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestStartingBrokerListsItself(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.DescribeCluster} {
			t.Run(fmt.Sprint(key.Name(), " of ", brokers), func(t *testing.T) {
				playCluster(t, brokers, nil, func(f *fixture) {
					f.shutDown(f.nodes[0], func() {})
					time.Sleep(10 * time.Second)
					f.disturb(func(op vfs.Op) error { // the controller is slow to unfence it
						if !op.After && op.Kind == vfs.OpRename && strings.Contains(op.Path+op.Name, "assignment") {
							time.Sleep(400 * time.Millisecond)
						}
						return nil
					}, f.nodes...)
					var listed []int32
					switch response := f.request(f.startAgain(f.nodes[0]), key.Request()).(type) {
					case *kmsg.MetadataResponse:
						for _, b := range response.Brokers {
							listed = append(listed, b.NodeID)
						}
					case *kmsg.DescribeClusterResponse:
						for _, b := range response.Brokers {
							listed = append(listed, b.NodeID)
						}
					}
					if len(listed) != brokers || !slices.Contains(listed, 1) {
						f.t.Errorf("it lists the brokers %v", listed)
					}
				})
			})
		}
	}
}

// kaas status must get its answers from a broker that no controller unfences.
func TestBrokerThatStaysFencedAnswersMetadata(t *testing.T) {
	playCluster(t, 2, nil, func(f *fixture) {
		controller, others := f.roles()
		f.shutDown(others[0], func() {})
		time.Sleep(10 * time.Second)
		f.cutNext(others[0].process.Node, controller)
		restarted := f.startAgain(others[0])
		for _, most := range []time.Duration{5 * time.Second, 0} {
			began := time.Now()
			response := f.request(restarted, kmsg.NewPtrMetadataRequest()).(*kmsg.MetadataResponse)
			if took := time.Since(began); took > most || len(response.Brokers) != 1 {
				f.t.Errorf("after %v, it lists %+v", took, response.Brokers)
			}
		}
	})
}

func inCoordinatorPartition(op vfs.Op) bool { return strings.Contains(op.Path, "__coordinator/") }

// expectLists asks one broker for its groups and transactions.
func (f *fixture) expectLists(at *node, want error) (groups int) {
	f.t.Helper()
	listed := f.request(at, kmsg.NewPtrListGroupsRequest()).(*kmsg.ListGroupsResponse)
	transactions := f.request(at, kmsg.NewPtrListTransactionsRequest()).(*kmsg.ListTransactionsResponse)
	got := fmt.Sprint(kerr.ErrorForCode(listed.ErrorCode), "; ", kerr.ErrorForCode(transactions.ErrorCode))
	if got != fmt.Sprint(want, "; ", want) {
		f.t.Errorf("groups and transactions: %s, want %v", got, want)
	}
	return len(listed.Groups)
}

func TestListsAreCompleteOrSayWhyNot(t *testing.T) {
	const groups = 12
	slowFor := func(d time.Duration) func(*fixture, *node) {
		return func(f *fixture, survivor *node) { f.block(d, inCoordinatorPartition, survivor) }
	}
	for name, test := range map[string]struct {
		disturb func(*fixture, *node)
		want    error
	}{
		"a short takeover is awaited": {slowFor(time.Second), nil},
		"a long takeover":             {slowFor(5 * time.Second), kerr.CoordinatorLoadInProgress},
	} {
		t.Run(name, func(t *testing.T) {
			playCluster(t, 2, nil, func(f *fixture) {
				for i := range groups {
					f.commitOffset(fmt.Sprint("group-", i), 1)
				}
				survivor, others := f.roles()
				test.disturb(f, survivor)
				others[0].process.Kill()
				time.Sleep(500 * time.Millisecond)
				began := time.Now()
				if listed := f.expectLists(survivor, test.want); test.want == nil && listed != groups {
					f.t.Errorf("%d of %d groups are listed", listed, groups)
				}
				if took := time.Since(began); test.want == nil && took >= 2*time.Second {
					f.t.Errorf("the lists took %v, so the end of the takeover has not woken them", took)
				}
				time.Sleep(20 * time.Second)
				if listed := f.expectLists(survivor, nil); listed != groups {
					f.t.Errorf("afterwards, %d of %d groups are listed", listed, groups)
				}
			})
		})
	}
}

func TestListsSayThatACoordinatorPartitionIsOffline(t *testing.T) {
	for name, single := range map[string]bool{"a single broker": true, "a cluster": false} {
		t.Run(name, func(t *testing.T) {
			playCluster(t, 1, func(f *fixture) { f.options.Single = single }, func(f *fixture) {
				f.shutDown(f.nodes[0], func() {})
				f.disturb(func(op vfs.Op) error {
					if strings.Contains(op.Path+"/", "__coordinator/1/") {
						return syscall.EACCES
					}
					return nil
				}, f.nodes[0])
				restarted := f.startAgain(f.nodes[0])
				time.Sleep(5 * time.Second)
				f.expectLists(restarted, kerr.CoordinatorLoadInProgress)

				// The command line and mirrors ask what is missing, and use the rest.
				request := kmsg.NewPtrListGroupsRequest()
				adminapi.Put(&request.UnknownTags, adminapi.Coverage{})
				response := f.request(restarted, request).(*kmsg.ListGroupsResponse)
				missing := adminapi.CheckCoverage([]*kmsg.Tags{&response.UnknownTags})
				if response.ErrorCode != 0 || !strings.HasSuffix(fmt.Sprint(missing), "coordinator partition 1") {
					f.t.Errorf("error code %d, coverage: %v", response.ErrorCode, missing)
				}
			})
		})
	}
}
