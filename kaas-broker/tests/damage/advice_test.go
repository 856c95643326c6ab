package damage

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const (
	assignmentFile = cluster + `assignment\.\w+\.json`
	usersFile      = cluster + `users\.\w+\.json`
	oldRetention   = "60000"
)

// operator follows the advice of messages on a stopped cluster. In its backup, orders and the default
// have a retention of a minute, and clicks and prices do not exist. prices has no records.
type operator struct {
	*testing.T
	now, backup image
	hook        vfs.Hook // for the repair's calls on the data volume
}

// withBackup returns a function that runs a case on its own copy of the cluster.
func withBackup(t *testing.T) func(name string, play func(*operator)) {
	harness.NeedKaas(t)
	var now, backup image
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute)
		disks := map[string]*faultfs.Crash{dataVolume: faultfs.NewCrash(0), bulkVolume: faultfs.NewCrash(0)}
		on := volumes{dataVolume: disks[dataVolume], bulkVolume: disks[bulkVolume]}
		for range 2 { // so that a new coordinator partition has a lower epoch than the assignment
			r, err := start(on, &warnings{})
			must.Succeed(t, err)
			must.Succeed(t, r.stop())
		}
		r, err := start(on, &warnings{})
		must.Succeed(t, err)
		w := &workload{running: r, history: &history{}, t: t}
		w.createTopic(orders, map[string]string{"retention.ms": oldRetention})
		must.Succeed(t, r.alter(kmsg.ConfigResourceTypeBroker, "", "log.retention.ms", new(oldRetention)))
		time.Sleep(2 * time.Second)
		backup = survivors(t, disks, faultfs.SurviveAll)
		must.Succeed(t, r.alter(kmsg.ConfigResourceTypeBroker, "", "log.retention.ms", nil))
		must.Succeed(t, r.alter(kmsg.ConfigResourceTypeTopic, orders, "retention.ms", new("-1")))
		w.createTopic(clicks, nil)
		w.createTopic(prices, map[string]string{"cleanup.policy": "compact"})
		w.write(orders, 20, 10)
		w.write(clicks, 20, 10)
		w.move(clicks)
		w.commit(orders, 5)
		time.Sleep(10 * time.Second)
		must.Succeed(t, r.stop())
		now = capture(t, on)
	})
	return func(name string, play func(*operator)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				defer time.Sleep(time.Minute)
				time.Sleep(5 * time.Minute)
				play(&operator{T: t, now: maps.Clone(now), backup: backup, hook: func(vfs.Op) error { return nil }})
			})
		})
	}
}

// alter deletes the key if value is nil.
func (c *client) alter(kind kmsg.ConfigResourceType, name, key string, value *string) error {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: value}
	if value == nil {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	return c.do(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{
		{ResourceType: kind, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change}},
	}})
}

// matching returns the paths that match, and those below them.
func (i image) matching(pattern string) []string {
	match := regexp.MustCompile(`^` + pattern + `(/|$)`)
	return slices.DeleteFunc(i.paths(), func(name string) bool { return !match.MatchString(name) })
}

func (o *operator) remove(pattern string) {
	for _, name := range o.now.matching(pattern) {
		delete(o.now, name)
	}
}

func (o *operator) restore(pattern string) {
	o.remove(pattern)
	for _, name := range o.backup.matching(pattern) {
		o.now[name] = o.backup[name]
	}
}

func (o *operator) flipBit(pattern string) (name string) {
	name = o.now.matching(pattern)[0]
	o.now[name] = bytes.Clone(o.now[name])
	o.now[name][5] ^= 1
	return name
}

// advice returns the submatches of a pattern that a message must have.
func (o *operator) advice(message any, pattern string) []string {
	o.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(fmt.Sprint(message))
	if found == nil {
		o.Fatalf("no advice %q in %.3000v", pattern, message)
	}
	return found
}

// run starts a broker, and returns what it has said. Without work, the start must be refused.
func (o *operator) run(work func(*running)) string {
	o.Helper()
	on, log := o.now.inMemory(o.T), &warnings{}
	r, err := start(on, log, "log.retention.check.interval.ms=1000")
	if err == nil {
		defer r.stop()
		if work == nil && r.broker.Ready() == nil {
			o.Fatal("the broker starts")
		} else if work != nil {
			time.Sleep(5 * time.Second) // for retention
			work(r)
		}
		r.finish(log)
	} else if work != nil {
		o.Fatalf("%v\n%s", err, log)
	}
	o.now = capture(o.T, on)
	return strings.ReplaceAll(fmt.Sprint(log, err), `\"`, `"`)
}

// repair runs the kaas repair-volumes that a message names.
func (o *operator) repair(message string, arguments ...string) (report string, err error) {
	o.Helper()
	line := strings.Fields(o.advice(message, `run kaas (repair-volumes(?: --rebuild-[a-z-]+| --lost-volume \w+)?)`)[1])
	on := o.now.inMemory(o.T)
	var stdout, stderr strings.Builder
	code := cli.Run(slices.Concat(line, arguments, []string{"--data-dir", "/data", "--override", "kaas.storage.reserve.bytes=8192"}), cli.Process{
		Stdout: &stdout, Stderr: &stderr, Context: o.Context(),
		ActAsBroker: func(*config.Config) (zerolog.Logger, error) { return zerolog.Nop(), nil },
		OpenFS:      testcluster.Machine{"/data": faultfs.NewFault(on[dataVolume], o.hook), "/bulk": on[bulkVolume]}.OpenFS,
	})
	if report = stdout.String(); code != 0 {
		err = errors.New(stderr.String())
	}
	o.now = capture(o.T, on)
	return report, err
}

const bothVolumes = "--log-dirs=bulk=/bulk"

func (o *operator) mustRepair(message string) string {
	o.Helper()
	report, err := o.repair(message, bothVolumes)
	must.Succeed(o.T, err)
	return report
}

// rebuild uses the flag that a message names. The repair must replace only the lost parts, and
// nothing when it is repeated.
func (o *operator) rebuild(message string, lost ...string) {
	o.Helper()
	command := "run kaas repair-volumes " + o.advice(message, `--rebuild-cluster-dir`)[0]
	report, repeated := o.mustRepair(command), o.mustRepair(command)
	for _, part := range []string{"cluster.json", "users and ACLs", "coordinator partitions"} {
		if strings.Contains(report, part) != slices.Contains(lost, part) || strings.Contains(repeated, part) {
			o.Errorf("%q is lost, and the repair says:\n%sand when repeated:\n%s", lost, report, repeated)
		}
	}
}

func (o *operator) expectRecords(r *running, want map[string]int) {
	o.Helper()
	for topic, count := range want {
		if got, err := r.records(topic, readCommitted, 1<<20); err != nil || len(got) != count {
			o.Errorf("%s has %d records, want %d: %v", topic, len(got), count, err)
		}
	}
}

func (o *operator) expectWhole(r *running) {
	o.Helper()
	o.expectRecords(r, map[string]int{orders: 20, clicks: 20, prices: 0})
	must.Succeed(o.T, r.do(&kmsg.FindCoordinatorRequest{CoordinatorKey: group, CoordinatorKeys: []string{group}}))
	(&workload{running: r, t: o.T}).commit(orders, 6)
}

func TestAdviceOnTheAssignment(t *testing.T) {
	play := withBackup(t)
	for name, damage := range map[string]func(*operator){
		"wrong bit":                  func(o *operator) { o.flipBit(assignmentFile) },
		"empty":                      func(o *operator) { o.now[o.now.matching(assignmentFile)[0]] = []byte{} },
		"missing":                    func(o *operator) { o.remove(assignmentFile) },
		"restored":                   func(o *operator) { o.restore(assignmentFile) },
		"restored after a restart":   func(o *operator) { o.run(o.expectWhole); o.restore(assignmentFile) },
		"restored cluster directory": func(o *operator) { o.run(o.expectWhole); o.restore(`data/__cluster`) },
		"damaged settings too":       func(o *operator) { o.flipBit(assignmentFile); o.flipBit(`data/orders/.*/\.config\.json`) },
		"restored under the new name, with no recorded version": func(o *operator) {
			o.run(o.expectWhole)
			o.remove(`data/\.kaas-assignment`)
			o.now[o.now.matching(assignmentFile)[0]] = o.backup[o.backup.matching(assignmentFile)[0]]
		},
	} {
		play(name, func(o *operator) {
			damage(o)
			o.advice(o.mustRepair(o.run(nil)), `topic prices: retention and compaction are OFF.*cleanup.policy=compact`)
			o.run(o.expectWhole)
		})
	}
	play("stale settings delete nothing until they are confirmed", func(o *operator) {
		o.remove(assignmentFile)
		o.restore(`data/orders/.*/\.config\.json`)
		report := o.mustRepair(o.run(nil))
		o.advice(report, `topic orders: may have been deleted`)
		confirm := o.advice(report, `retention.ms=60000.*(kaas topics alter --delete-config (\S+) (\S+))`)
		o.run(func(r *running) {
			o.expectWhole(r)
			problems, _ := r.broker.ClusterProblems(o.Context())
			o.advice(problems, confirm[1])
			must.Succeed(o.T, r.alter(kmsg.ConfigResourceTypeTopic, confirm[3], confirm[2], nil))
			time.Sleep(5 * time.Second)
			o.expectRecords(r, map[string]int{orders: 0, clicks: 20})
		})
	})
	play("a later topic keeps its name", func(o *operator) {
		o.run(func(r *running) {
			must.Succeed(o.T, r.do(&kmsg.DeleteTopicsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new(orders)}}}))
			w := &workload{running: r, history: &history{}, t: o.T}
			w.createTopic(orders, nil)
			w.write(orders, 20, 10)
		})
		o.restore(`data/__cluster`)
		o.advice(o.mustRepair(o.run(nil)), `topic orders: with id \S+ is soft-deleted, and does not expire`)
		o.run(o.expectWhole)
	})
	play("a rebuild needs its flag and all volumes", func(o *operator) {
		o.flipBit(assignmentFile)
		_, refused := o.repair("run kaas repair-volumes", bothVolumes)
		_, err := o.repair(fmt.Sprint(refused))
		report, err := o.repair(fmt.Sprint(refused), o.advice(err, `needs the volume bulk.* add (--lost-volume) (\S+)`)[1:]...)
		must.Succeed(o.T, err)
		o.advice(report, `topic clicks: .* add it to --log-dirs and run this command again`)
		o.mustRepair(fmt.Sprint(refused))
		o.run(o.expectWhole)
	})
	for renames := range int32(5) {
		play(fmt.Sprint("interrupted after renames/", renames), func(o *operator) {
			o.restore(assignmentFile)
			var seen atomic.Int32
			o.hook = func(op vfs.Op) error {
				if op.Kind == vfs.OpRename && !op.After && !strings.HasPrefix(op.NewName, ".kaas-clock") && seen.Add(1) > renames {
					return syscall.EIO
				}
				return nil
			}
			if _, err := o.repair("run kaas repair-volumes --rebuild-assignment", bothVolumes); err == nil {
				o.Fatal("the repair was not interrupted")
			}
			seen.Store(-1 << 20)
			o.mustRepair("run kaas repair-volumes")
			o.run(o.expectWhole)
		})
	}
}

func TestAdviceOnOtherFiles(t *testing.T) {
	play := withBackup(t)
	const slots = cluster + "__coordinator"
	for name, follow := range map[string]func(*operator){
		"users, from a backup with a short default retention": func(o *operator) {
			o.flipBit(usersFile)
			said := o.run(nil)
			if _, err := o.repair(said, bothVolumes); err == nil {
				o.Error("the repair succeeds, although no broker can start")
			}
			o.restore(usersFile)
			o.mustRepair(said)
		},
		"users, damaged": func(o *operator) {
			name := o.flipBit(usersFile)
			damaged := o.now[name]
			o.rebuild(o.run(nil), "users and ACLs")
			if !bytes.Equal(o.now[name+".saved"], damaged) {
				o.Error("the damaged file is not saved")
			}
		},
		"users, missing":      func(o *operator) { o.remove(usersFile); o.rebuild(o.run(nil), "users and ACLs") },
		"cluster id, damaged": func(o *operator) { o.flipBit(cluster + `cluster\.json`); o.rebuild(o.run(nil), "cluster.json") },
		"cluster id, missing": func(o *operator) { o.remove(cluster + `cluster\.json`); o.rebuild(o.run(nil), "cluster.json") },
		"whole cluster directory": func(o *operator) {
			o.remove(`data/__cluster`)
			o.rebuild(o.run(nil), "cluster.json", "users and ACLs", "coordinator partitions")
		},
		"peer key": func(o *operator) {
			o.flipBit(cluster + `peer.*`)
			o.remove(cluster + o.advice(o.run(nil), `remove every (\S+):`)[1])
		},
		"coordinator layout": func(o *operator) {
			name := o.flipBit(slots + `/coordinator\.json`)
			o.advice(o.run(nil), `or remove it`)
			o.remove(name)
			o.mustRepair("run kaas repair-volumes")
		},
		"coordinator partitions": func(o *operator) {
			o.remove(path.Dir(o.now.matching(slots + `/.*\.log`)[0]))
			o.rebuild(o.run(nil), "coordinator partitions")
		},
		"coordinator directory": func(o *operator) {
			o.remove(slots)
			_, said := o.repair("run kaas repair-volumes", bothVolumes)
			o.rebuild(fmt.Sprint(said), "coordinator partitions")
		},
		"damaged manifest": func(o *operator) {
			o.flipBit(`data/orders/.*/manifest\.\w+`)
			o.flipBit(assignmentFile)
			said := o.run(nil)
			_, err := o.repair(said, bothVolumes)
			request := adminapi.RepairRequest{Topic: o.advice(err, `run kaas repair-partition -- (\S+) 0`)[1]}
			o.run(func(r *running) {
				_, err := r.repair(request)
				must.Succeed(o.T, err)
			})
			o.mustRepair(said)
		},
	} {
		play(name, func(o *operator) {
			follow(o)
			o.run(o.expectWhole)
		})
	}
	play("removed active segment", func(o *operator) {
		on := o.now.inMemory(o.T)
		r, err := start(on, &warnings{})
		must.Succeed(o.T, err)
		defer r.stop()
		w := &workload{running: r, history: &history{}, t: o.T}
		w.write(orders, 1, directSize)
		at, name := path.Split(slices.Max(capture(o.T, on).matching(`data/orders/.*\.log`)))
		dir, err := on[dataVolume].OpenDir(path.Clean(strings.TrimPrefix(at, "data/")))
		must.Succeed(o.T, err)
		must.Succeed(o.T, dir.Remove(name))
		w.write(orders, 1, directSize)
		time.Sleep(time.Minute)
		problems, _ := r.broker.ClusterProblems(o.Context())
		o.advice(problems, `FileRemoved.*orders-0.*`+name)
		o.expectRecords(r, map[string]int{orders: 22})
	})
	play("replaced volume", func(o *operator) {
		o.remove(`bulk/.+`)
		_, said := o.repair("run kaas repair-volumes", bothVolumes)
		o.advice(o.mustRepair(said.Error()), `clicks-0: .*EMPTY`)
		o.run(func(r *running) {
			(&workload{running: r, history: &history{}, t: o.T}).write(clicks, 1, 10)
			o.expectRecords(r, map[string]int{orders: 20, clicks: 1})
		})
	})
}
