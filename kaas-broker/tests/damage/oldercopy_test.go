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
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// site is a cluster or a single broker on a file server, with the topic orders and one group.
type site struct {
	*testcluster.Cluster
	t *testing.T

	end int64 // after the last acknowledged record
}

// The ways in which a copy takes the place of a directory, besides the stops.
const (
	removedInService = "removed in service"
	renamedInService = "renamed in service"
)

// quiet is enough for a failover, and for the checkpoint of an idle partition.
const quiet = 150 * time.Second

func TestOlderCopyIsOfflineUntilItsRepair(t *testing.T) {
	harness.NeedKaas(t)
	for deployment, o := range map[string]testcluster.Options{"single": {Brokers: 1, Single: true}, "cluster": {Brokers: 2}} {
		for log, pattern := range map[string]string{"topic": `data/orders/[^/]+/0`, "coordinator": slot} {
			for _, way := range []string{cleanStop, kill, removedInService, renamedInService} {
				t.Run(path.Join(deployment, log, way), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						s := &site{Cluster: testcluster.Start(t, o), t: t}
						defer s.End()
						s.playOlderCopy(pattern, way)
					})
				})
			}
		}
	}
}

func (s *site) playOlderCopy(pattern, way string) {
	time.Sleep(10 * time.Second)
	must.Succeed(s.t, s.onAny(func(c *client) error {
		topic := kmsg.CreateTopicsRequestTopic{Topic: orders, NumPartitions: 1, ReplicationFactor: 1}
		return c.do(&kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.CreateTopicsRequestTopic{topic}})
	}))
	must.Succeed(s.t, s.work())
	time.Sleep(quiet)
	older := s.image()
	must.Succeed(s.t, s.work())
	if way != cleanStop {
		time.Sleep(lastSecond)
	}
	s.replace(s.image().grownSince(older, pattern), older, way)
	s.Revive()
	_ = s.work() // a leader notices when it writes
	time.Sleep(quiet)

	s.expectOffline()
	planned := s.repair(true)
	s.killAll()
	s.Revive()
	time.Sleep(30 * time.Second)
	s.expectOffline()
	if done := s.repair(false); !done.Done || len(done.Lost) != 1 || done.NextOffset != planned.NextOffset || !slices.Equal(done.Lost, planned.Lost) {
		s.t.Errorf("the repair: %+v\nits dry run: %+v", done, planned)
	}
	must.Succeed(s.t, s.work())
	s.killAll()
	s.Revive()
	time.Sleep(30 * time.Second)
	must.Succeed(s.t, s.work())
	if _, found := s.damaged(); len(found) > 0 {
		s.t.Errorf("after the repair: %v", found)
	}
}

// onAny tries the brokers in turn, because the client follows no leader.
func (s *site) onAny(work func(*client) error) (err error) {
	for _, p := range s.Processes() {
		err = s.on(p, work)
		if err == nil {
			break
		}
	}
	return err
}

func (s *site) on(p *testcluster.Process, work func(*client) error) error {
	if err := p.AwaitOpen(s.t.Context()); err != nil {
		return err
	}
	conn, err := s.Client(1)(s.t.Context(), "tcp", p.Address())
	if err != nil {
		return err
	}
	defer conn.Close()
	return work(&client{rawconn.New(conn, "damage")})
}

// work writes a record and commits an offset. No offset may be acknowledged twice.
func (s *site) work() error {
	produced := s.onAny(func(c *client) error {
		offset, err := c.produce(orders, &producer{id: -1, epoch: -1, sequence: -1}, "key", directSize)
		if err != nil {
			return err
		}
		if offset < s.end {
			s.t.Errorf("offset %d is used again, after offset %d", offset, s.end-1)
		}
		s.end = offset + 1
		return nil
	})
	return errors.Join(produced, s.onAny(func(c *client) error {
		return c.do(&kmsg.OffsetCommitRequest{Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: orders, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: s.end, LeaderEpoch: -1}},
		}}})
	}))
}

func (s *site) files() volumes { return volumes{dataVolume: s.Volume(testcluster.Data).Direct} }

func (s *site) image() image {
	synctest.Wait()
	return capture(s.t, s.files())
}

// grownSince returns the directory that matches the pattern, and whose segments differ from older.
func (i image) grownSince(older image, pattern string) string {
	for _, name := range i.matching(pattern) {
		if strings.HasSuffix(name, ".log") && !bytes.Equal(i[name], older[name]) {
			return path.Dir(name)
		}
	}
	return ""
}

func (s *site) killAll() {
	for _, p := range s.Processes() {
		p.Kill()
	}
	for _, p := range s.Processes() {
		<-p.Ended()
	}
}

// replace puts the older version of a directory in its place.
func (s *site) replace(name string, older image, way string) {
	switch way {
	case cleanStop:
		for _, p := range s.Processes() {
			must.Succeed(s.t, p.Stop())
		}
	case kill:
		s.killAll()
	}
	files := s.files()
	inParent := func(name string, change func(dir vfs.Dir, name string) error) {
		dir, err := files[dataVolume].OpenDir(strings.TrimPrefix(path.Dir(name), dataVolume+"/"))
		must.Succeed(s.t, err)
		defer dir.Close()
		must.Succeed(s.t, change(dir, path.Base(name)))
	}
	if now := s.image(); way == renamedInService {
		inParent(name, func(dir vfs.Dir, name string) error { return dir.Rename(name, "aside") })
	} else {
		for _, below := range slices.Backward(now.subtree(name).paths()) {
			if now[below] == nil {
				inParent(below, vfs.Dir.Rmdir)
			} else {
				inParent(below, vfs.Dir.Remove)
			}
		}
	}
	older.subtree(name).copyTo(s.t, files)
}

func (s *site) damaged() (*testcluster.Process, []health.DamagedPartition) {
	for _, p := range s.Processes() {
		if found := p.Broker().Report().PartitionsDamaged; len(found) > 0 {
			return p, found
		}
	}
	return nil, nil
}

func (s *site) expectOffline() {
	s.t.Helper()
	p, found := s.damaged()
	if len(found) != 1 || !found[0].Offline || !strings.Contains(found[0].Reason, "older copy") {
		s.t.Fatalf("damaged: %+v", found)
	}
	if problems, err := p.Broker().ClusterProblems(s.t.Context()); !strings.Contains(fmt.Sprint(problems), "older copy") {
		s.t.Errorf("the status has %v, %v", problems, err)
	}
}

func (s *site) repair(dryRun bool) (report adminapi.RepairReport) {
	p, found := s.damaged()
	must.Succeed(s.t, s.on(p, func(c *client) (err error) {
		report, err = c.repair(adminapi.RepairRequest{Topic: found[0].Topic, Partition: found[0].Partition, DryRun: dryRun})
		return err
	}))
	return report
}

func (c *client) repair(r adminapi.RepairRequest) (adminapi.RepairReport, error) {
	response, err := ask[*kmsg.DescribeConfigsResponse](c, adminapi.OpRepairPartition.Request(r, time.Minute))
	if err != nil {
		return adminapi.RepairReport{}, err
	}
	answer, err := adminapi.OpRepairPartition.Result(response)
	return answer.Report, err
}

func TestAdviceOnAnOlderCopy(t *testing.T) {
	play := withBackup(t)
	const storedEnds = cluster + "log_ends"
	play("a repair of the volumes accepts it", func(o *operator) {
		late := maps.Clone(o.now)
		o.restore(`data/orders`)
		o.advice(o.run(func(*running) {}), `orders-0.*offsets 0 to 19 .* older copy`)
		o.advice(o.mustRepair("run kaas repair-volumes"), `orders-0: offsets 0 to 19 are LOST`)
		if left := o.now.matching(storedEnds + `/.+`); len(left) > 0 {
			o.Errorf("the repair has left %q", left)
		}
		for _, name := range late.matching(storedEnds) { // as if a broker had written them late
			o.now[name] = late[name]
		}
		o.run(func(r *running) { o.expectRecords(r, map[string]int{orders: 0, clicks: 20}) })
	})
	play("a failed repair of the volumes forgets nothing", func(o *operator) {
		o.restore(`data/orders`)
		o.hook = func(op vfs.Op) error {
			if op.Kind == vfs.OpMkdir && strings.Contains(op.Path, orders) {
				return syscall.EIO
			}
			return nil
		}
		if _, err := o.repair("run kaas repair-volumes", bothVolumes); err == nil {
			o.Fatal("the repair has not failed")
		}
		o.advice(o.run(func(*running) {}), `orders-0.*offsets 0 to 19 .* older copy`)
	})
	play("a release that ignores the stored ends has accepted it", func(o *operator) {
		o.restore(`data/orders`)
		name := o.now.matching(assignmentFile)[0]
		o.now[name] = regexp.MustCompile(`,"logEnds":true|,"crc32c":"\w+"`).ReplaceAll(o.now[name], nil)
		o.run(func(r *running) { o.expectRecords(r, map[string]int{orders: 0, clicks: 20}) })
	})
}
