package broker_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-auth"
	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/logdirs"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// auditTrail collects the changes that the brokers' audit logs record.
type auditTrail struct {
	mutex   sync.Mutex
	records []string
}

func (a *auditTrail) Write(line []byte) (int, error) {
	var e struct{ Audit, Principal, Operation, Resource, Details, Result string }
	if json.Unmarshal(line, &e) == nil && e.Audit == "change" && e.Principal != "" {
		a.mutex.Lock()
		defer a.mutex.Unlock()
		a.records = append(a.records, fmt.Sprintf("%s %s [%s] %s", e.Operation, e.Resource, e.Details, e.Result))
	}
	return len(line), nil
}

func (a *auditTrail) take() string {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	records := a.records
	a.records = nil
	return strings.Join(records, "\n")
}

func allowing(operation auth.Operation, resource auth.ResourceType, name string) auth.Rule {
	return auth.Rule{
		Resource: resource, Name: name, Pattern: auth.Literal, Principal: "User:ANONYMOUS", Host: "*",
		Operation: operation, Permission: auth.Allow,
	}
}

func onCluster(operations ...auth.Operation) (rules []auth.Rule) {
	for _, operation := range operations {
		rules = append(rules, allowing(operation, auth.Cluster, auth.ClusterName))
	}
	return rules
}

func failureOf(text string) error {
	if text == "" {
		return nil
	}
	return errors.New(text)
}

func secondOf[T any](_ T, err error) error { return err }

func firstFailure(outcomes []admin.Outcome, err error) error {
	if err != nil {
		return err
	}
	return failureOf(outcomes[0].Error)
}

// guardedOperation is one of kaas's own operations, as a command calls it.
type guardedOperation struct {
	name string
	// needs are sufficient together, and the denial of any one refuses the operation.
	needs []auth.Rule
	// also are granted with needs, and only add to the result.
	also   []auth.Rule
	record string
	call   func() error
}

// guardedOperations run in this order. deleted is the id of the soft-deleted topic gone.
func guardedOperations(m *mirrored, client *kgo.Client, deleted uuid.UUID) []guardedOperation {
	ctx, c, quiet := m.t.Context(), admin.New(client, 30*time.Second), func(string) {}
	alter, describe, describeConfigs := onCluster(auth.Alter), onCluster(auth.Describe), onCluster(auth.DescribeConfigs)
	cloning := func(target string) []auth.Rule {
		return []auth.Rule{
			allowing(auth.Read, auth.Topic, "orders"), allowing(auth.Create, auth.Topic, target), allowing(auth.Write, auth.Topic, target),
		}
	}
	clone := func(request adminapi.CloneTopic) func() error {
		return func() error { return failureOf(c.CloneTopic(ctx, request, quiet)[0].Error) }
	}
	clients := func(query adminapi.ClientsQuery) func() error {
		return func() error { return secondOf(c.Clients(ctx, query, 2)) }
	}
	backup := func(change adminapi.BackupChange) func() error {
		return func() error { return c.ChangeBackup(ctx, change) }
	}
	repair := func(dryRun bool) func() error {
		return func() error { return failureOf(c.RepairPartition(ctx, "orders", 1, dryRun).Partitions[0].Error) }
	}
	checkup := func(query adminapi.CheckupQuery) func() error {
		return func() error {
			s, err := c.Survey(ctx, []string{m.at.process.Address()}, query)
			if err != nil || s.Brokers[0].Err != nil {
				return cmp.Or(err, s.Brokers[0].Err)
			}
			if query.Diagnostics && s.Brokers[0].Checkup.Diagnostics == nil {
				return errors.New("an ACL has withheld the diagnostics")
			}
			return nil
		}
	}
	nobody := adminapi.ClientFilter{User: "nobody"}
	mirror := map[string]string{adminapi.KeySource: sourceProperties + "# hunter2", adminapi.KeyTopics: "in"}
	return []guardedOperation{
		{name: "drain", needs: alter, record: "DrainBroker BROKER:2 [] OK", call: func() error {
			return failureOf(c.SetDrained(ctx, 2, true, false).Error)
		}},
		{name: "undrain", needs: alter, record: "UndrainBroker BROKER:2 [] OK", call: func() error {
			return failureOf(c.SetDrained(ctx, 2, false, false).Error)
		}},
		{name: "list clients", needs: describeConfigs, call: clients(adminapi.ClientsQuery{})},
		{name: "count clients to close", needs: alter, call: clients(adminapi.ClientsQuery{ClientFilter: nobody, Close: true, DryRun: true})},
		{
			name: "close clients", needs: alter, record: `CloseConnections BROKER:2 [connections=0; user="nobody"] OK`,
			call: clients(adminapi.ClientsQuery{ClientFilter: nobody, Close: true}),
		},
		{name: "checkup", needs: describeConfigs, call: checkup(adminapi.CheckupQuery{})},
		{name: "diagnostics", needs: onCluster(auth.DescribeConfigs, auth.Alter), call: checkup(adminapi.CheckupQuery{Diagnostics: true})},
		{name: "problems", needs: describeConfigs, call: func() error {
			s, err := c.Status(ctx)
			if s.ProblemsUnknown {
				return errors.New("an ACL has withheld the problems")
			}
			return err
		}},
		{name: "placements", needs: onCluster(auth.Describe, auth.DescribeConfigs), call: func() error { return secondOf(logdirs.Look(ctx, client)) }},
		{name: "deleted topics", needs: describeConfigs, call: func() error { return secondOf(c.DeletedTopics(ctx)) }},
		{
			name: "restore", needs: append(onCluster(auth.Alter), allowing(auth.Create, auth.Topic, "gone")),
			also:   []auth.Rule{allowing(auth.DescribeConfigs, auth.Topic, "gone")},
			record: fmt.Sprintf("CreateTopics TOPIC:gone [partitions=1; kaas.restore.topic.id=%s] OK", deleted),
			call:   func() error { return firstFailure(c.RestoreTopic(ctx, "gone", deleted, false)) },
		},
		{name: "list snapshots", needs: describe, call: func() error { return secondOf(c.Snapshots(ctx, adminapi.SnapshotQuery{})) }},
		{
			name: "create a snapshot", needs: alter, record: "CreateSnapshot SNAPSHOT:nightly [keep=24h0m0s; replace=false; allow_incomplete=false] OK",
			call: func() error {
				return secondOf(c.CreateSnapshot(ctx, "nightly", adminapi.CreateSnapshot{Keep: 24 * time.Hour}, quiet))
			},
		},
		{name: "check a clone", needs: cloning("copy"), call: clone(adminapi.CloneTopic{Source: "orders", Target: "copy", DryRun: true})},
		{
			name: "clone", needs: append(cloning("copy"), allowing(auth.Read, auth.Topic, "copy")),
			record: "CloneTopic TOPIC:copy [source=orders; groups=true] OK", call: clone(adminapi.CloneTopic{Source: "orders", Target: "copy", Groups: true}),
		},
		{
			name: "clone from a snapshot", needs: append(cloning("older"), alter...),
			record: "CloneTopic TOPIC:older [source=orders; snapshot=nightly; groups=false] OK",
			call:   clone(adminapi.CloneTopic{Source: "orders", Target: "older", Snapshot: "nightly"}),
		},
		{name: "delete a snapshot", needs: alter, record: "DeleteSnapshot SNAPSHOT:nightly [backed_up=false] OK", call: func() error {
			return c.DeleteSnapshot(ctx, "nightly", adminapi.DeleteSnapshot{})
		}},
		{name: "take the backup lease", needs: alter, call: backup(adminapi.BackupChange{Step: adminapi.BackupBegin, Run: "run"})},
		{name: "release the backup lease", needs: alter, call: backup(adminapi.BackupChange{Step: adminapi.BackupEnd, Run: "run"})},
		{
			name: "adopt backups", needs: alter, record: "AdoptBackups BACKUPS:series [backup=first] OK",
			call: backup(adminapi.BackupChange{Step: adminapi.BackupAdopt, Series: "series", Own: []string{"first"}}),
		},
		{name: "check a repair", needs: alter, call: repair(true)},
		{name: "repair", needs: alter, record: "RepairPartition TOPIC:orders [partition=1] OK", call: repair(false)},
		{
			name: "create a mirror", needs: alter, record: "IncrementalAlterConfigs MIRROR:old [set create=true; set source; set topics=in] OK",
			call: func() error { return secondOf(c.CreateMirror(ctx, mirrorName, mirror, false)) },
		},
		{name: "describe mirrors", needs: describe, call: func() error { return secondOf(c.Mirrors(ctx, "")) }},
		{name: "check a mirror", needs: describeConfigs, call: func() error { return secondOf(c.CheckMirror(ctx, mirrorName)) }},
		{name: "pause a mirror", needs: alter, record: "IncrementalAlterConfigs MIRROR:old [set paused=true] OK", call: func() error {
			return firstFailure(c.ChangeMirror(ctx, mirrorName, admin.Paused, map[string]string{adminapi.KeyPaused: "true"}, false))
		}},
	}
}

func TestOperationsNeedTheirACLsAndAreAudited(t *testing.T) {
	var trail auditTrail
	prepare := func(f *fixture) {
		f.overrides = []string{"authorizer.class.name=" + config.StandardAuthorizer, "kaas.mirror.allowed.networks=10.1.1.0/24"}
		f.adjust = func(_ *testcluster.Process, o *broker.Options) { o.Logger = zerolog.New(&trail) }
	}
	playCluster(t, 3, prepare, func(f *fixture) {
		m := &mirrored{fixture: f, at: f.nodes[2]}
		m.startSource()
		defer m.source.process.Terminate()
		m.createThere("in", nil)
		controller, _ := f.roles()
		must.Succeed(f.t, controller.CreateTopic(f.t.Context(), "gone", 1, nil))
		deleted, _ := controller.parts.Catalog.TopicID("gone")
		must.Succeed(f.t, controller.term.Load().Keep(f.t.Context(), deleted, 24*time.Hour))
		time.Sleep(5 * time.Second)
		client := f.client(m.at)
		defer client.Close()
		setRules := func(rules []auth.Rule) {
			must.Succeed(f.t, secondOf(controller.parts.Cluster.Policies().Change(f.t.Context(), func(next *policy.Policy) error {
				next.Rules = rules
				return nil
			})))
		}
		namesAnACL := regexp.MustCompile(`ACL|AUTHORIZATION_FAILED|on the cluster`)
		for _, o := range guardedOperations(m, client, deleted) {
			for i, denied := range o.needs {
				denied.Permission = auth.Deny
				others := slices.Delete(slices.Clone(o.needs), i, i+1)
				setRules(slices.Concat(others, onCluster(auth.Describe), []auth.Rule{denied}))
				if err, record := o.call(), trail.take(); err == nil || !namesAnACL.MatchString(err.Error()) || record != "" {
					f.t.Errorf("%s without %s on %s: error %v, audit record %q", o.name, denied.Operation, denied.Name, err, record)
				}
			}
			setRules(slices.Concat(o.needs, o.also))
			if err, record := o.call(), trail.take(); err != nil || record != o.record {
				f.t.Errorf("%s: error %v, audit record %q, want %q", o.name, err, record, o.record)
			}
		}
	})
}
