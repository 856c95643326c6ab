package main

import (
	"fmt"
	"slices"
	"strings"
)

// table lists the jobs. A test belongs to the first one that matches it, so the order matters: each
// group ends with a job for all its other tests, and the last one takes any new package of a module.
func table() []job {
	return slices.Concat(nfsJobs(), mistakeJobs(), simulationJobs(), clientJobs(), kubernetesJobs(), scriptJobs(), unitJobs(), raceJobs())
}

// What jobs need of the machine.
const (
	root     = `((EUID == 0)) || { echo it needs root; false; }`
	fuse     = `[[ -c /dev/fuse ]] || { echo it needs FUSE; false; }`
	cgroupV1 = `[[ -d /sys/fs/cgroup/memory ]] || { echo it needs cgroup v1; false; }`
	nfsRig   = `rigs/nfs-rig/supported.sh`
	// Without cgroup v1, these tests use kind.
	kubernetes = `[[ -d /sys/fs/cgroup/memory ]] || docker info &>/dev/null || { echo it needs cgroup v1 or Docker; false; }`
	namespaces = `unshare --map-root-user --net true &>/dev/null || ((EUID == 0)) || { echo it needs root or user namespaces; false; }`
)

// prepare takes a lock, because two runners may share a checkout.
func prepare(targets string) string { return "flock -o Makefile make --silent " + targets + "\n" }

// goTest runs more packages at a time than there are cores, because they often wait for timeouts.
func goTest(variables string, flags ...string) string {
	words := slices.Concat([]string{variables, "go test -count 1 -p 3 -timeout 80m -v"}, flags, []string{"-skip '{skip}' {packages}"})
	return strings.TrimSpace(strings.Join(words, " "))
}

// after returns the job with these lines before its command.
func after(lines string, j job) job {
	j.command = lines + "\n" + j.command
	return j
}

// inParts makes jobs of a command that chooses its share of the work by KAAS_PART, from 1 to KAAS_PARTS.
func inParts(parts int, whole job) []job {
	var jobs []job
	for part := 1; part <= parts; part++ {
		j := after(fmt.Sprintf("export KAAS_PART=%d KAAS_PARTS=%d", part, parts), whole)
		j.name = fmt.Sprintf("%s-%d", whole.name, part)
		if part > 1 {
			j.setting = j.name
		}
		jobs = append(jobs, j)
	}
	return jobs
}

// nfsJobs are the jobs whose names begin with nfs-, which the workflow runs on Debian.
func nfsJobs() []job {
	onRig := func(name string, minutes int, tests, variables string) job {
		return job{
			name: "nfs-" + name, minutes: minutes, tests: `:Test(` + tests + `)OnNFS(Rig)?$`, needs: []string{root, nfsRig},
			command: variables + ` KAAS_REQUIRE_CLIENTS=1 KAAS_NFS_TESTS='{run}' scripts/nfs.sh`,
		}
	}
	again := func(name string, minutes int, tests, variables string) job {
		j := onRig(name, minutes, tests, "KAAS_NFS_CLIENTS=2 "+variables)
		j.setting = name
		return j
	}
	long := func(name string, minutes int, tests string) job {
		j := onRig(name, minutes, tests, "KAAS_NFS_REQUIRE_DELEGATIONS=1")
		j.needs = append(j.needs, fuse)
		return after(prepare(".cache/clients/java/.complete .cache/kafka-tools/4.3.1/.complete")+"scripts/dependencies.sh restic=restic", j)
	}
	// Without KVM, the brokers of two rigs miss their heartbeats on two cores, even before they get a load.
	alone := func(j job) job {
		j.alone = true
		return j
	}
	const core = `PausedLeader|LostMachine|CheckStorage|Assumption.*`
	return []job{
		onRig("newest-nfs4.1", 12, core, "KAAS_NFS_CLIENTS=2"),
		again("newest-nfs4.2", 12, core, "KAAS_NFS_VERS=4.2"),
		again("newest-nfs3", 10, core, "KAAS_NFS_VERS=3"),
		again("newest-ganesha", 12, core, "KAAS_NFS_SERVER=ganesha"),
		again("newest-ceph", 18, core, "KAAS_NFS_SERVER=ceph"),
		again("6.12-nfs4.1", 12, core, "KAAS_NFS_KERNEL=6.12"),
		again("6.12-nfs4.2", 12, core, "KAAS_NFS_KERNEL=6.12 KAAS_NFS_VERS=4.2"),
		again("6.12-nfs3", 10, core, "KAAS_NFS_KERNEL=6.12 KAAS_NFS_VERS=3"),
		again("6.12-ganesha", 12, core, "KAAS_NFS_KERNEL=6.12 KAAS_NFS_SERVER=ganesha"),
		again("6.12-ceph", 18, core, "KAAS_NFS_KERNEL=6.12 KAAS_NFS_SERVER=ceph"),
		again("old-server", 12, core, "KAAS_NFS_SERVER_KERNEL=6.12"),
		again("old-client", 12, core, "KAAS_NFS_KERNEL=6.12 KAAS_NFS_SERVER_KERNEL=newest"),
		again("ganesha-takeovers", 12, `AcknowledgedChange.*|Takeovers`, "KAAS_NFS_SERVER=ganesha"),
		onRig("old-ganesha", 3, `OldGanesha`, "KAAS_NFS_CLIENTS=2 KAAS_NFS_SERVER=ganesha KAAS_NFS_BACKPORTS=0"),
		onRig("ceph-evictions", 10, `.*Ceph.*`, "KAAS_NFS_CLIENTS=2 KAAS_NFS_SERVER=ceph"),
		alone(onRig("cluster-faults", 27, `Cluster`, "")),
		onRig("broker-faults", 12, `Broker`, ""),
		onRig("mutations", 8, `MutationsAreFound`, "KAAS_NFS_CLIENTS=2"),
		alone(long("compaction", 15, `RetentionAndCompaction|CompactionWithLimitedBandwidth`)),
		alone(long("drill", 10, `Drill.*`)),
		long("delegations", 12, `.*Delegat.*|Parameter.*|WronglyTrustedKernel|TrialsFindACachedCheck`),
		long("takeovers", 22, `Takeovers|DeadLeader|SoftRevalidation|PowerCut.*|AcknowledgedChange.*|Check.*`),
		alone(long("volumes", 14, `Backup|Volumes|FullExport|Substrate`)),
		long("others", 14, `.*`),
	}
}

// mistakeJobs break a safety rule in the source, and require a test to fail. Each break is compiled.
func mistakeJobs() []job {
	planted := func(name string, minutes int, tests string) job {
		return job{name: "mistakes-" + name, minutes: minutes, tests: `^kaas-broker/tests/` + tests, command: goTest("TIER=soak")}
	}
	return append(inParts(3, job{name: "mutations", minutes: 16, tests: `/mutations:TestMutationsAreFound$`, command: goTest("TIER=soak")}),
		planted("transactions", 15, `exactlyonce:TestMistakes.*Found$`),
		planted("groups", 20, `simulation:Test(Group|Share|LateMarker).*Found$`),
		planted("storage", 18, `simulation:Test(Storage|FalseDamage|Clone|Snapshot).*Found$`),
		planted("cluster", 18, `simulation:.*Found$`),
		planted("restores", 18, `operations:Test(Restore|Clone).*Found$`),
		planted("others", 18, `.*(MistakesAre|Is)Found$`),
	)
}

// simulationJobs play clusters in virtual time. They use all cores.
func simulationJobs() []job {
	const tests = `^kaas-broker/tests/`
	return append(inParts(2, job{
		name: "simulation-cluster", minutes: 10, tests: tests + `simulation:TestCluster$`,
		command: goTest("KAAS_SEEDS=150 KAAS_FIRST_SEED=$((150 * KAAS_PART - 149))"),
	}),
		job{name: "simulation-exactly-once", minutes: 10, tests: tests + `exactlyonce:TestExactlyOnceOverBrokers$`, command: goTest("KAAS_SEEDS=300")},
		job{name: "simulation-faults", minutes: 15, tests: tests + `simulation:Test(Several|Sick)`, command: goTest("")},
		job{name: "simulation-others", minutes: 8, tests: tests + `(simulation|operations|fitness|bubble):`, command: goTest("")},
		job{
			name: "simulation-new-scripts", minutes: 22, tests: tests + `operations:TestOperations$`, setting: "seeds that have never been played",
			command: goTest("KAAS_SEEDS=20m KAAS_FIRST_SEED=$(date +%Y%m%d)000"),
		},
	)
}

// The tests of package cluster, in three parts.
const (
	clusterGroups = `cluster:Test(ConsumerProtocol|Groups|Clients|Failover)`
	clusterTools  = `cluster:Test(Drill|Canary|ShellTools|Architectures)`
	clusterOthers = `cluster:`
)

// clientJobs run real clients against bin/kaas.
func clientJobs() []job {
	clients := func(name string, minutes int, tests string, needs ...string) job {
		return job{
			name: name, minutes: minutes, tests: `^kaas-broker/tests/` + tests, needs: needs,
			command: prepare("client-suites build") + goTest(`KAAS_BIN=$PWD/bin/kaas KAAS_REQUIRE_CLIENTS=1`),
		}
	}
	recipes := func(name string, minutes int, tests string) job {
		return after("export TIER=soak", clients(name, minutes, tests))
	}
	// These tests measure brokers whose processor time is limited.
	overload := func(name string, minutes int, tests string) job {
		j := clients(name, minutes, tests, root, cgroupV1)
		j.alone = true
		return j
	}
	const fileSystems = "scripts/dependencies.sh glusterd=glusterfs-server ip=iproute2 fusermount3=fuse3\nexport KAAS_FILE_SYSTEMS='gluster passthrough'"
	return []job{
		clients("clients-java", 18, `clients:Test(Java|Streams|Connect|Apache|Compaction|Mirror)`),
		clients("clients-failures", 15, `clients:Test.*(Churn|Outlive|Frozen|Transact|Share|Late)`),
		clients("clients-others", 15, `clients:`),
		clients("cluster-groups", 18, clusterGroups),
		clients("cluster-tools", 12, clusterTools),
		clients("cluster-others", 12, clusterOthers),
		after(loopDevices, clients("damage", 20, `(damage|fullvolume):`, root)),
		after(fileSystems, clients("file-systems", 12, `filesystems:`, root, fuse)),
		overload("overload-requests", 16, `overload:Test(Longest|Produce[^r]|Polling)`),
		overload("overload-others", 18, `overload:`),
		clients("hostile", 12, `hostile:`),
		clients("copies", 15, `(mirror|backup|tiering|oauth):`),
		recipes("recipes-migration", 10, `readme:TestRecipeM`),
		recipes("recipes-others", 10, `readme:TestRecipe`),
		clients("pages", 12, `(readme|commandline):`),
		clients("broker-others", 18, ``),
	}
}

// kubernetesJobs run alone, because a machine has one rig.
func kubernetesJobs() []job {
	script := func(name string, minutes int, tests, kafka, arguments string) job {
		j := job{name: "kubernetes-" + name, minutes: minutes, tests: tests, alone: true, needs: []string{root, kubernetes}}
		j.command = "scripts/test-kubernetes.sh " + arguments
		if kafka != "" {
			home := ".cache/kafka-tools/" + kafka
			j.command = prepare(home+"/.complete .cache/clients/java/.complete") + "KAFKA_HOME=$PWD/" + home + " " + j.command
		}
		return j
	}
	live := func(name string, minutes int, tests, kafka, mode string) job {
		return script(name, minutes, `^kaas-k8s/tests/live:`+tests, kafka, mode+` -test.run '{run}'`)
	}
	return []job{
		live("nodes", 22, `Test(.*BehindDNSCache|NodeFailures)$`, "4.3.1", "nodes"),
		live("upgrade", 12, `Test(UpgradeAndRollback|UpgradeWith.*|TeamsInRollbackAndOutage)$`, "", "upgrade"),
		live("ipv6", 4, `TestIPv6Only$`, "", "ipv6"),
		live("addons", 22, `Test(CertManager|Dashboard|Egress|Examples|Flux|Gateway|NetworkPolicies|Prometheus|Routes)`, "3.7.2", "live"),
		live("data", 15, `Test.*(Backup|Restore|Delet|CRD|Drill|Canary|Volumes|FSGroup|Production|ControlPlane|Mirror)`, "3.7.2", "live"),
		live("rollouts", 12, `Test.*([Ss]cal|Upgrade|Rollout|Mistake|Breakages|DayTwo|Settle|Spread)`, "3.7.2", "live"),
		live("others", 22, ``, "3.7.2", "live"),
		script("newest", 20, "", "3.7.2", "newest"),
		{name: "chart", minutes: 8, tests: `^kaas-k8s/tests/(chart|schema):`, command: "scripts/test-kubernetes.sh manifests"},
		{name: "controllers", minutes: 3, tests: `^kaas-k8s/tests/`, command: goTest("")},
	}
}

// scriptJobs are those outside of the workspace's Go tests.
func scriptJobs() []job {
	const release = `GOWORK=off go test -C tools/release -count 1 -timeout 80m -v -skip '{skip}' .`
	// The next part overwrites the results of this one.
	const apache = `trap 'cp -r .cache/apache/{results.tsv,logs} "$JOB_FOLDER" || true' EXIT` + "\nmake test SUITE=apache"
	return append(inParts(6, job{name: "apache", minutes: 16, alone: true, needs: []string{namespaces}, command: apache}),
		job{name: "kafka-tools", minutes: 10, command: prepare("kafka-jars build") + "make kafka-tools"},
		job{name: "portable", minutes: 4, command: "make test SUITE=portable"},
		job{name: "modules", minutes: 10, command: "make check-modules"},
		job{name: "cross", minutes: 12, command: "make cross"},
		job{name: "libraries", minutes: 10, command: "GOWORK=off TIER=quick scripts/each-module.sh libraries test"},
		job{name: "pins", minutes: 1, command: "make check-pins"},
		job{
			name: "release", minutes: 25, tests: `^tools/release:TestReleaseOfACleanClone$`, alone: true, needs: []string{root, kubernetes},
			command: "KAAS_DIST=$PWD/.cache/dist " + release + "\nscripts/test-packaged-chart.sh .cache/dist",
		},
		job{name: "install", minutes: 15, tests: `^tools/release:`, command: release},
		job{
			name: "tools", minutes: 2, tests: `^(tools|rigs)/`,
			command: `for package in {packages}; do GOWORK=off go test -C "$package" -count 1 .; done`,
		},
	)
}

// loopDevices installs what the tests need that fill a file system. Without root, those skip.
const loopDevices = "scripts/dependencies.sh mkfs.ext4=e2fsprogs mkfs.xfs=xfsprogs losetup=mount"

// moduleStep runs a step of scripts/module.sh.
func moduleStep(step string) string {
	return loopDevices + "\nscripts/promtool.sh .cache/bin\n" +
		`GOFLAGS="$(go env GOFLAGS) -count=1 -skip={skip}" PACKAGES='{packages}' scripts/module.sh ` + step
}

func unitJobs() []job {
	unit := func(name string, minutes int, tests string) job {
		return job{name: "unit-" + name, minutes: minutes, tests: tests, needs: []string{root}, command: moduleStep("test")}
	}
	fuzz := func(name string, minutes int, folders string, inputs int) job {
		return job{
			name: "fuzz-" + name, minutes: minutes, tests: folders + `.*:Fuzz`, setting: "fuzzing",
			command: fmt.Sprintf(`FUZZTIME=%dx PACKAGES='{packages}' scripts/module.sh fuzz`, inputs),
		}
	}
	return []job{
		unit("engine", 15, `^kaas-storage/internal/enginetest:`),
		unit("schedules", 15, `^kaas-storage/internal/interleaving`),
		unit("broker", 18, `^kaas-broker`),
		unit("others", 10, `^kaas-`),
		// FuzzAppendMirrored and FuzzReplies try only about a hundred inputs a second.
		fuzz("engine", 10, `^kaas-storage/internal/enginetest`, 30_000),
		fuzz("mirror", 9, `^kaas-broker/internal/leader/mirror/fetcher`, 30_000),
		fuzz("storage", 6, `^kaas-storage`, 100_000),
		fuzz("broker", 12, `^kaas-(broker|k8s|controller)`, 100_000),
		fuzz("others", 12, `^kaas-`, 100_000),
	}
}

// raceJobs repeat tests with the race detector. It makes a broker ten times as slow and large, so
// outside of package cluster a test with real clients opts in with the comment //testtier:race.
func raceJobs() []job {
	unit := func(name string, minutes int, tests string) job {
		return job{name: "race-" + name, minutes: minutes, tests: tests, setting: "race detector", needs: []string{root}, command: moduleStep("race")}
	}
	clients := func(name string, minutes int, tests, variables string) job {
		return job{
			name: "race-" + name, minutes: minutes, tests: `^kaas-broker/tests/` + tests, setting: "race detector in bin/kaas",
			command: prepare("client-suites bin/kaas-race") + goTest("CGO_ENABLED=1 KAAS_BIN=$PWD/bin/kaas-race "+variables, "-race"),
		}
	}
	cluster := func(name string, minutes int, tests string) job {
		return clients("cluster-"+name, minutes, tests, "KAAS_FAULT='all brokers'")
	}
	marked := func(name string, minutes int, tests string) job {
		j := clients(name, minutes, tests, "KAAS_SEEDS=10 KAAS_REQUIRE_CLIENTS=1")
		j.marked = true
		return j
	}
	return []job{
		unit("storage", 20, `^kaas-storage`),
		unit("broker", 18, `^kaas-broker(/internal/integration)?:`),
		unit("cli", 18, `^kaas-broker/(internal/cli|command)`),
		unit("broker-others", 15, `^kaas-broker`),
		unit("others", 15, `^kaas-`),
		cluster("groups", 18, clusterGroups),
		cluster("tools", 12, clusterTools),
		cluster("others", 12, clusterOthers),
		marked("clients", 12, `clients:`),
		marked("marked", 15, ``),
	}
}
