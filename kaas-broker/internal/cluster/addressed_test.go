package cluster_test

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/logdirs"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// connect returns a client that knows the brokers, as that of the command line does.
func (s *scene) connect() *kgo.Client {
	client := s.client()
	must.Succeed(s.t, client.Ping(s.t.Context()))
	return client
}

func command[T any](s *scene, f func(*admin.Client) T) T {
	client := s.connect()
	defer client.Close()
	return f(admin.New(client, 30*time.Second))
}

func (s *scene) setDrained(node int, drained bool) admin.Outcome {
	return command(s, func(c *admin.Client) admin.Outcome {
		return c.SetDrained(s.within(30*time.Second), int32(node), drained, false)
	})
}

func TestCommandsReachABrokerThroughTheOthers(t *testing.T) {
	testtier.NightlyWithRace(t)
	for _, ofController := range []bool{false, true} {
		play(t, testcluster.Options{Brokers: 3, Volumes: []string{"bulk"}}, func(s *scene) {
			hidden := s.others[0]
			if ofController {
				hidden = s.controller
			}
			s.Inject(s.Cut(testcluster.Clients, hidden))
			s.expectSettingsChange(admin.BrokerResource(strconv.Itoa(hidden)), "message.max.bytes", "2000000")
			s.expectSettingsChange(admin.LoggerResource(strconv.Itoa(hidden)), "root", "DEBUG")
			s.expectStatusOf(hidden)
			s.expectMoveBy(hidden)
			if o := s.setDrained(hidden, true); !o.Done || s.Process(hidden).Broker().Report().PartitionsLed > 0 {
				s.t.Errorf("drain: %+v; leaders %v", o, s.leaders())
			}
			o := s.setDrained(hidden, false)
			if time.Sleep(10 * time.Second); !o.Done || !s.leads(hidden) {
				s.t.Errorf("undrain: %+v; leaders %v", o, s.leaders())
			}
		})
	}
}

func (s *scene) expectSettingsChange(r admin.Resource, key, value string) {
	o := command(s, func(c *admin.Client) admin.Outcome {
		return c.AlterConfig(s.within(30*time.Second), r, admin.ConfigEdit{Set: map[string]string{key: value}}, false)
	})
	shown := command(s, func(c *admin.Client) admin.Config {
		shown, _ := c.DescribeConfig(s.within(30*time.Second), r, []string{key})
		return shown
	})
	if !o.Done || len(shown.Settings) != 1 || *shown.Settings[0].Value != value {
		s.t.Errorf("%v: %+v, then %+v", r, o, shown)
	}
}

func (s *scene) expectStatusOf(hidden int) {
	s.Process(hidden).Broker().SetProblems("test", []declare.Problem{{Message: "its own problem"}})
	status := command(s, func(c *admin.Client) admin.Status {
		status, _ := c.Status(s.within(30 * time.Second))
		return status
	})
	if len(status.Problems) != 2 || !strings.Contains(status.Problems[0], "does not answer at") || !strings.Contains(status.Problems[1], "its own problem") {
		s.t.Errorf("problems: %q", status.Problems)
	}
}

// expectMoveBy moves one of a leader's partitions to the other volume, after a dry run of a repair.
func (s *scene) expectMoveBy(leader int) {
	client, ctx := s.connect(), s.within(time.Minute)
	defer client.Close()
	place := logdirs.Place{Topic: "orders", Index: int32(slices.Index(s.leaders(), leader))}
	repairs := admin.New(client, time.Minute).RepairPartition(ctx, place.Topic, place.Index, true)
	if len(repairs.Partitions) != 1 || repairs.Partitions[0].Error != "" {
		s.t.Errorf("repair: %+v", repairs)
	}
	view, err := logdirs.Look(ctx, client)
	if err != nil || len(view.Silent) > 0 {
		s.t.Errorf("volumes: %+v, %v", view, err)
		return
	}
	for i, volume := range view.Volumes {
		if at := slices.IndexFunc(volume.Partitions, func(p logdirs.Partition) bool { return p.Place == place }); at >= 0 {
			target := view.Volumes[1-i].Name
			refused := view.Send(ctx, client, volume.Partitions[at:at+1], map[logdirs.Place]string{place: target})
			time.Sleep(5 * time.Second)
			if topic, _ := s.assignment().Named("orders"); topic.Partitions[place.Index].Location().Volume != target {
				s.t.Errorf("the partition has not moved to %s: %v", target, refused)
			}
			return
		}
	}
	s.t.Errorf("no volume has %v", place)
}

func TestDrainOfABrokerThatAnswersNothingFails(t *testing.T) {
	play(t, testcluster.Options{Brokers: 3}, func(s *scene) {
		s.Inject(s.Process(s.others[0]).Freeze)
		if o := s.setDrained(s.others[0], true); o.Done || o.Error == "" {
			s.t.Errorf("the frozen broker: %+v", o)
		}
		if o := s.setDrained(s.others[1], true); !o.Done || s.Process(s.others[1]).Broker().Report().PartitionsLed > 0 {
			s.t.Errorf("another broker: %+v", o)
		}
	})
}

type auditLog struct {
	mu    sync.Mutex
	lines bytes.Buffer
}

func (l *auditLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lines.Write(p)
}

func (l *auditLog) count(parts ...string) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for line := range strings.Lines(l.lines.String()) {
		if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
			n++
		}
	}
	return n
}

func TestForwardedDrainIsAuthorizedAndAuditedOnce(t *testing.T) {
	var log auditLog
	play(t, testcluster.Options{
		Brokers:  2,
		Settings: []string{"authorizer.class.name=" + config.StandardAuthorizer, "allow.everyone.if.no.acl.found=true"},
		Adjust: func(p *testcluster.Process, o *broker.Options) {
			o.Logger = zerolog.New(&log).With().Int("by", p.Node).Logger()
		},
	}, func(s *scene) {
		hidden := s.others[0]
		s.seed = s.controller
		by, address := `"by":`+strconv.Itoa(hidden), "10.100.0.1"
		s.Inject(s.Cut(testcluster.Clients, hidden))
		o := s.setDrained(hidden, true)
		if !o.Done || log.count("DrainBroker") != 1 || log.count("DrainBroker", by, address, "User:ANONYMOUS") != 1 {
			s.t.Errorf("%+v; %d records", o, log.count("DrainBroker"))
		}
		client := s.connect()
		defer client.Close()
		// kadm would ask any broker for metadata, also the hidden one.
		_, err := client.SeedBrokers()[0].Request(s.within(time.Minute), &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeCluster, ResourceName: "kafka-cluster", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:ANONYMOUS", Host: "10.9.9.9", Operation: kmsg.ACLOperationAlter, PermissionType: kmsg.ACLPermissionTypeAllow,
		}}})
		must.Succeed(s.t, err)
		o = s.setDrained(hidden, false)
		if time.Sleep(10 * time.Second); !strings.Contains(o.Error, "CLUSTER_AUTHORIZATION_FAILED") || s.leads(hidden) || log.count("DENIED", "ALTER", by, address) != 1 {
			s.t.Errorf("without the ACL: %+v; leaders %v", o, s.leaders())
		}
	})
}
