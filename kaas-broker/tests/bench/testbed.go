package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Further servers of -filer: kaas with other settings.
const (
	nameKaasInterval = "kaas-interval"
	nameKaasDirect   = "kaas-direct"
)

// serverKind is a broker program with its settings.
type serverKind struct {
	name     string
	kafka    bool
	settings []string
	// only names its workloads; nil for all.
	only []string
}

func serverKinds() []serverKind {
	return []serverKind{
		{name: nameKaas},
		{name: nameKaasYoung, only: []string{workCrash, workRestart}},
		{name: nameKaasTenfold, only: []string{workCrash, workRestart}},
		{name: nameBaseline},
		{name: nameKaasInterval, settings: []string{"kaas.commit.interval.ms=20"}, only: []string{workOne, workMany, workBusy, workSite}},
		{name: nameKaasInterval + "-100", settings: []string{"kaas.commit.interval.ms=100"}, only: []string{workSite}},
		{name: nameKaasInterval + "-500", settings: []string{"kaas.commit.interval.ms=500"}, only: []string{workSite}},
		{name: nameKaasDirect, settings: []string{"kaas.journal.enable=false"}},
		{name: nameKafkaCache, kafka: true},
		{name: nameKafkaFsync, kafka: true, settings: []string{"log.flush.interval.messages=1"}},
	}
}

// asOnNFS gives kaas the claim check of an NFS mount, whose cost the filer models. For an unknown
// FUSE file system kaas would choose a stronger one.
func asOnNFS() []string {
	return []string{"kaas.storage.claim.check=statx", "kaas.storage.allow.unsafe=true"}
}

// testbed is new brokers of one kind: on a filer, or in the folder of -dir.
type testbed struct {
	*benchmark
	flags   *flags
	kind    serverKind
	filer   *filer // nil on the local disk
	cluster *cluster
	// dataDir is kaas's data directory, behind the filer's mounts.
	dataDir string
	// traffic is that of the last topic.
	traffic *traffic
	// floorP50 is 0 until floor has measured it.
	floorP50 float64
	// tls is set for a cluster on the local disk.
	tls      *tlsListeners
	listener clientListener // of the workload that is running
	produced bulk           // by the last runClusterProduce
	// idlePartitions is 0 until runCreateIdle has run.
	idlePartitions int
	// old starts the brokers on an old cluster, which has the topics of the applications.
	old          bool
	applications *restartRun // nil before useApplications
	// busy adds the background load of the busy cluster to an old one.
	busy     bool
	overload *overload    // nil for other workloads
	clients  *busyCluster // nil without both
}

// start mounts a filer with these options, if there are any, and starts the brokers.
func (b *testbed) start(ctx context.Context, dir string, brokers int, filerOptions []string) (err error) {
	b.cluster = &cluster{controller: reportedController}
	if b.kind.kafka {
		b.cluster.controller = quorumLeader
	}
	b.dataDir = filepath.Join(dir, "1", "data")
	if filerOptions != nil {
		if b.profiles.dir != "" {
			filerOptions = append(slices.Clone(filerOptions), "-cpuprofile", filepath.Join(b.profiles.dir, filepath.Base(dir)+".filer.pprof"))
		}
		if b.filer, err = startFiler(ctx, filepath.Join(b.flags.root, "bin", "filer"), dir, filerOptions); err != nil {
			return err
		}
		b.dataDir = filepath.Join(b.filer.store, "kaas")
	}
	free, err := freeAddresses(2 * brokers)
	if err != nil {
		return err
	}
	addresses := free[:brokers]
	if b.filer == nil && brokers > 1 || b.overload != nil && b.overload.name == workHandshakes {
		if b.tls, err = newTLSListeners(dir, free[brokers:]); err != nil {
			return err
		}
	}
	for i, address := range addresses {
		by, err := b.launcher(i+1, addresses)
		if err != nil {
			return err
		}
		b.cluster.brokers = append(b.cluster.brokers, &server{launcher: by, dir: filepath.Join(dir, strconv.Itoa(i+1)), address: address, timeout: startTimeout})
	}
	if b.busy || b.overload != nil {
		return b.startBusy(ctx)
	}
	if b.old {
		return b.startOld(ctx, b.cluster, b.dataDir, b.flags.oldCluster(b.kind.name, b.flags.clients, busyPartitions))
	}
	return b.cluster.start(ctx)
}

func (b *testbed) launcher(node int, addresses []string) (launcher, error) {
	if !b.kind.kafka {
		k := kaasLauncher{binary: b.flags.binary, health: true, profiles: b.profiles.dir != "", overrides: slices.Concat(b.kind.settings, b.flags.overrides)}
		if b.kind.name == nameBaseline {
			k.binary = b.flags.baseline
		}
		if b.filer != nil {
			k.node, k.shared, k.overrides = node, filepath.Join(b.filer.mounts[node-1], "kaas"), append(asOnNFS(), k.overrides...)
		}
		if b.overload != nil {
			folders := strings.NewReplacer("{mount}", b.filer.mounts[node-1], "{remote}", b.remoteStore())
			for _, setting := range b.overload.settings {
				k.overrides = slices.Insert(k.overrides, 0, folders.Replace(setting))
			}
		}
		if b.tls != nil {
			k.node, k.shared, k.tlsAddress = node, cmp.Or(k.shared, b.dataDir), b.tls.addresses[node-1]
			k.overrides = append(k.overrides, b.tls.settings...)
		}
		return k, nil
	}
	scripts, err := findScripts(b.flags.root)
	if b.tls != nil {
		overrides := slices.Concat(clusterProperties(node, addresses), b.tls.kafkaProperties(node, addresses[node-1]), b.kind.settings)
		return apacheLauncher{scripts: scripts, overrides: overrides}, err
	}
	if err != nil || b.filer == nil {
		return apacheLauncher{scripts: scripts, overrides: b.kind.settings}, err
	}
	// One replica, as kaas has: durability is the file server's job.
	return apacheLauncher{scripts: scripts, overrides: slices.Concat(clusterProperties(node, addresses), b.kind.settings, []string{
		"default.replication.factor=1", "min.insync.replicas=1", "log.dirs=" + filepath.Join(b.filer.mounts[node-1], "kafka"+strconv.Itoa(node)),
	})}, nil
}

// warmUp is longer on the local disk, where a target compares kaas with Apache Kafka, whose code
// is compiled while it runs.
func (b *testbed) warmUp() time.Duration {
	if b.filer == nil {
		return 2 * b.flags.duration
	}
	return b.flags.duration / 2
}

// stop ends whatever start has started.
func (b *testbed) stop(ctx context.Context) error {
	b.closeTraffic()
	if b.clients != nil {
		b.clients.stopClients()
	}
	if b.applications != nil && b.applications.stop != nil {
		b.applications.stop()
	}
	err := b.cluster.end(ctx, syscall.SIGKILL)
	if b.filer != nil {
		err = errors.Join(err, b.filer.stop())
	}
	return err
}

// profile begins CPU profiles of this program and of each kaas, if they are wanted. The returned
// function completes them.
func (b *testbed) profile(ctx context.Context, workload string) (finish func() error) {
	if b.profiles.dir == "" || b.kind.kafka || workload == workFailover || workload == workFailoverBusy || stopsBrokers(workload) || workload == "" {
		return func() error { return nil }
	}
	base := filepath.Join(b.profiles.dir, b.kind.name+"-"+workload)
	failures := make([]error, len(b.cluster.brokers))
	var fetching sync.WaitGroup
	for i, s := range b.cluster.brokers {
		fetching.Go(func() {
			failures[i] = b.profiles.fetch(ctx, healthAddress(s.address), "profile", fmt.Sprintf("%s.broker%d.pprof", base, i+1))
		})
	}
	file, err := os.Create(base + ".client.pprof")
	if err == nil {
		err = pprof.StartCPUProfile(file)
	}
	return func() error {
		pprof.StopCPUProfile()
		fetching.Wait()
		return errors.Join(errors.Join(failures...), err, file.Close())
	}
}
