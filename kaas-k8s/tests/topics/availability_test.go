package topics_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

func (o observed) Volumes() []config.Volume {
	if o.cluster.poolRemoved.Load() {
		return o.Term.Volumes()[:1]
	}
	return o.Term.Volumes()
}

func (o observed) Assignment() *assignment.Assignment {
	now := o.Term.Assignment()
	if !o.cluster.leaderless.Load() {
		return now
	}
	var rows []*assignment.Topic
	for _, row := range now.Topics() {
		row = row.Clone()
		row.Partitions[0].Leader = assignment.NoBroker
		rows = append(rows, row)
	}
	return assignment.With(*now, rows)
}

func (c *cluster) expectReady(when, name, want string) {
	c.t.Helper()
	if got := c.ready(name); !strings.HasPrefix(got, want) {
		c.t.Errorf("%s: %s, want %s", when, got, want)
	}
}

func TestTopicWithoutItsVolumeIsNotReady(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Storage: &v1alpha1.TopicStorage{Volumes: []string{"bulk"}}})
		c.apply("other", v1alpha1.KafkaTopicSpec{Storage: &v1alpha1.TopicStorage{Volumes: []string{"default"}}})
		c.settle()
		for _, step := range []struct {
			removed bool
			want    string
		}{{true, "False VolumeMissing: partitions are on the volume bulk"}, {false, "True"}} {
			c.poolRemoved.Store(step.removed)
			c.restart()
			c.settle()
			c.expectReady("on the volume", "orders", step.want)
			c.expectReady("elsewhere", "other", "True")
		}
	}, withVolumes(t)...)
}

func TestTopicWithoutLeadersIsNotReady(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 2})
		c.settle()
		for _, step := range []struct {
			when       string
			leaderless bool
			after      time.Duration
			want       string
		}{
			{"during a failover", true, 10 * time.Second, "True"},
			{"for long", true, time.Minute, "False PartitionsOffline: 1 of 2 partitions"},
			{"under a new controller", true, time.Second, "False PartitionsOffline"},
			{"led again", false, time.Second, "True"},
		} {
			c.leaderless.Store(step.leaderless)
			c.restart()
			time.Sleep(step.after)
			c.expectReady(step.when, "orders", step.want)
		}
	})
}

func TestDamagedTopicIsNotReady(t *testing.T) {
	type answer struct {
		problems []declare.Problem
		complete bool
	}
	var current atomic.Pointer[answer]
	current.Store(&answer{complete: true})
	problems := func(context.Context) ([]declare.Problem, bool) { a := current.Load(); return a.problems, a.complete }
	inCluster(t, newAPIServer(), topics.Options{Problems: problems}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 2})
		c.apply("other", v1alpha1.KafkaTopicSpec{})
		c.settle()
		damage := declare.Problem{Kind: declare.PartitionDamaged, Topic: "orders", TopicID: c.topic("orders").ID, Message: "orders-1: repair it"}
		const shown = "False PartitionDamaged: orders-1: repair it (kaas status lists 1 more)"
		for _, step := range []struct {
			when    string
			answer  answer
			newTerm bool
			want    string
		}{
			{"damaged", answer{[]declare.Problem{damage, damage}, true}, false, shown},
			{"while its leader does not answer", answer{}, false, shown},
			{"the same under a new controller", answer{}, true, shown},
			{"repaired", answer{complete: true}, false, "True"},
		} {
			if current.Store(&step.answer); step.newTerm {
				c.restart()
			}
			c.settle()
			c.expectReady(step.when, "orders", step.want)
			c.expectReady(step.when, "other", "True")
		}
		if !c.api.Told("PartitionDamaged", "orders-1") {
			t.Error("there is no event")
		}
	})
}
