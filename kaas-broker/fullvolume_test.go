package broker_test

import (
	"encoding/json"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// exhausted is a volume without a byte or an inode left, behind a quota.
func exhausted(op vfs.Op) error {
	if !op.After && slices.Contains([]vfs.OpKind{vfs.OpMkdir, vfs.OpCreate, vfs.OpWriteAt, vfs.OpWriteVec, vfs.OpExtend}, op.Kind) {
		return syscall.EDQUOT
	}
	return nil
}

func sound(vfs.Op) error { return nil }

func withACLs(f *fixture) {
	f.overrides = []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"}
}

// declareReader lets a user read the topic of the same name.
func (f *fixture) declareReader(name string) {
	f.t.Helper()
	spec := `{"authorization":{"type":"simple","acls":[{"resource":{"type":"topic","name":"` + name + `"},"operations":["Read"]}]}}`
	_, err := f.activeController().term.Load().DeclareUser(f.t.Context(), declare.DeclaredUser{Name: name, UID: name, Spec: json.RawMessage(spec)})
	must.Succeed(f.t, err)
}

func (f *fixture) storedACLs(at *node) int {
	f.t.Helper()
	stored, err := policy.Read(at.parts.Stores.Cluster.Root())
	must.Succeed(f.t, err)
	return len(stored.Rules)
}

func TestRevocationsWithoutFreeSpace(t *testing.T) {
	testtier.Change(t)
	inBothModes(t, withACLs, func(f *fixture) {
		controller, last := f.activeController(), f.nodes[len(f.nodes)-1]
		f.produce(controller)
		time.Sleep(time.Minute) // a write buffer that finds no space would end its leadership
		f.declareReader("ada")
		f.declareReader("bob")
		f.disturb(exhausted, f.nodes...)

		must.Succeed(f.t, controller.term.Load().UndeclareUser(f.t.Context(), "ada"))
		f.expect("bob", f.nodes...)
		time.Sleep(time.Minute) // the write of the assignment has failed too

		answer, err := f.ask(last, &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		}}})
		must.Succeed(f.t, err)
		if row := answer.(*kmsg.DeleteACLsResponse).Results[0]; row.ErrorCode != kerr.RequestTimedOut.Code || !strings.Contains(*row.ErrorMessage, "only in memory") {
			f.t.Errorf("DeleteAcls: %v", kerr.ErrorForCode(row.ErrorCode))
		}
		time.Sleep(5 * time.Minute)
		f.expect("", f.nodes...)
		f.expectRecords(last, 1)
		reported := func() bool {
			problems, _ := last.ClusterProblems(f.t.Context())
			return strings.Contains(strings.Join(controller.Report().Problems, " "), "only in memory") &&
				slices.ContainsFunc(problems, func(p declare.Problem) bool { return p.Kind == declare.RevocationPending })
		}
		if !reported() || f.storedACLs(last) != 2 {
			f.t.Errorf("%d ACLs are stored, and the problems are %q", f.storedACLs(last), controller.Report().Problems)
		}

		f.disturb(sound, f.nodes...)
		time.Sleep(5 * time.Second)
		if reported() || f.storedACLs(last) != 0 {
			f.t.Errorf("with free space %d ACLs are stored, and the problems are %q", f.storedACLs(last), controller.Report().Problems)
		}
	})
}

func TestRevocationInMemoryOutlivesTheController(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, withACLs, func(f *fixture) {
		controller, others := f.roles()
		f.declareReader("ada")
		f.disturb(exhausted, f.nodes...)
		must.Succeed(f.t, controller.term.Load().UndeclareUser(f.t.Context(), "ada"))
		controller.process.Kill()
		time.Sleep(time.Minute)
		f.expect("", others...)

		f.disturb(sound, others...)
		time.Sleep(2 * time.Minute)
		f.expectLed(others...)
		f.expect("", others...)
		if stored := f.storedACLs(others[0]); stored != 0 {
			f.t.Errorf("%d ACLs are stored", stored)
		}
	})
}
