package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// flags are the command line.
type flags struct {
	root, binary, baseline, dir, out, profiles, contestants, works     string
	rounds                                                             int
	quick, idle, large, cluster, filer, mirror, share, tiering, resume bool
	duration                                                           time.Duration

	backlog, growth bool

	scale     float64 // of the old cluster
	halfKafka bool
	generate  string

	// Only for -filer.
	overrides   []string
	logs        string
	clients     []string
	busy        bool
	connected   int
	speed, size float64
}

func parse(args []string, stderr io.Writer) (flags, error) {
	var f flags
	set := flag.NewFlagSet("bench", flag.ContinueOnError)
	set.SetOutput(stderr)
	set.StringVar(&f.root, "root", ".", "folder of the repository")
	set.StringVar(&f.binary, "kaas", "", "kaas's binary (default bin/kaas in the repository)")
	set.StringVar(&f.baseline, "baseline", "", "another binary of kaas: compare with it, instead of with Apache Kafka; request by request, or with -filer as the contestant "+nameBaseline+"; with -cluster, upgrade from it")
	set.StringVar(&f.dir, "dir", "", "folder on the disk to be used (default .cache in the repository)")
	set.StringVar(&f.out, "out", "", "folder for the report (default .cache/bench in the repository; none with -quick or -works)")
	set.StringVar(&f.profiles, "profiles", "", "folder for profiles of kaas, which make it slower")
	set.StringVar(&f.contestants, "contestants", "", "who runs (default "+allContestants()+"; with -filer also "+nameKaasInterval+", and on request "+nameKaasDirect+", "+nameKaasYoung+" and "+nameKaasTenfold+")")
	set.StringVar(&f.works, "works", "", "parts of the names of the works to run, with | between them; with -filer whole names, with commas; with -cluster only "+workRestarts+" (default all)")
	set.IntVar(&f.rounds, "rounds", 0, "how many rounds (default 3; 1 with -quick, -filer, -mirror or -share); on a cluster, how many brokers are struck down for each line (default 2)")
	set.BoolVar(&f.resume, "resume", false, "keep the report in -out, and run only the rounds that it lacks")
	set.BoolVar(&f.quick, "quick", false, "one short round, to see that everything works")
	set.BoolVar(&f.idle, "idle", false, "measure 10,000 idle partitions of kaas, which may open 20,000 files, too")
	set.BoolVar(&f.large, "large", false, "measure the recovery of 2 GB by kaas, too")
	set.BoolVar(&f.cluster, "cluster", false, "compare clusters of three brokers instead of single ones")
	set.BoolVar(&f.filer, "filer", false, "measure many partitions on the model of a file server; needs root and bin/filer")
	set.BoolVar(&f.mirror, "mirror", false, "compare kaas mirror with MirrorMaker 2; -contestants kaas leaves that out")
	set.BoolVar(&f.share, "share", false, "measure share groups on the local disk and on the model of a file server; needs root and bin/filer")
	set.BoolVar(&f.backlog, "backlog", false, "measure cold reads on the model of a file server; needs root and bin/filer")
	set.BoolVar(&f.growth, "growth", false, "measure requests, commands and health routes beside 500 and 5,000 topics; with -quick, 100 and 1,000")
	set.BoolVar(&f.tiering, "tiering", false, "measure tiered storage with SeaweedFS behind a slow link")
	set.DurationVar(&f.duration, "duration", 0, "how long steady load is measured at least (default 10s; 2s with -quick)")
	f.defineFilerFlags(set)
	f.defineOldFlags(set)
	err := set.Parse(args)
	if f.contestants == "" {
		f.contestants = f.usualContestants()
	}
	if err == nil && set.NArg() > 0 {
		err = fmt.Errorf("unexpected argument %q", set.Arg(0))
	}
	if err == nil && f.baseline != "" && !f.filer && !f.cluster && (f.idle || f.large || f.works+f.out+f.profiles != "") {
		err = errors.New("-baseline prints a table of its own: leave out -idle, -large, -works, -out and -profiles")
	}
	if err == nil {
		err = f.check()
	}
	return f, err
}

// check refuses flags that contradict each other, or are out of range.
func (f *flags) check() (err error) {
	switch {
	case f.growth && (f.backlog || f.share || f.tiering || f.mirror || f.filer || f.cluster || f.idle || f.large || f.resume || f.rounds > 1 ||
		f.duration != 0 || f.baseline != ""):
		err = errors.New("-growth runs one round of its own operations: use it only with -quick, -works, -contestants, -profiles, -kaas, -dir and -out")
	case f.share && (f.mirror || f.filer || f.cluster || f.idle || f.large || f.works+f.baseline+f.profiles != ""):
		err = errors.New("-share has workloads of its own: leave out -mirror, -filer, -cluster, -idle, -large, -works, -baseline and -profiles")
	case f.backlog && (f.share || f.tiering || f.mirror || f.filer || f.cluster || f.idle || f.large || f.works+f.baseline+f.profiles != ""):
		err = errors.New("-backlog has workloads of its own: leave out the other benchmarks, -works, -baseline and -profiles")
	case f.tiering && (f.share || f.mirror || f.filer || f.cluster || f.idle || f.large || f.rounds > 1 || f.works+f.baseline+f.profiles != ""):
		err = errors.New("-tiering runs one round of its own workloads: use it only with -quick, -duration, -kaas, -dir and -out")
	case f.mirror && (f.filer || f.cluster || f.idle || f.large || f.works+f.baseline+f.profiles != ""):
		err = errors.New("-mirror has workloads of its own: leave out -filer, -cluster, -idle, -large, -works, -baseline and -profiles")
	case f.filer && (f.cluster || f.idle || f.large):
		err = errors.New("-filer has workloads of its own: leave out -cluster, -idle and -large")
	case f.baseline == "" && slices.Contains(strings.Split(f.contestants, ","), nameBaseline):
		err = errors.New("the contestant " + nameBaseline + " needs -baseline")
	case !f.filer && (f.logs != "" || f.overrides != nil):
		err = errors.New("-logs and -set need -filer")
	case f.resume && (f.out == "" || f.cluster):
		err = errors.New("-resume needs -out, and does not work with -cluster")
	case f.duration != 0 && f.duration < time.Second:
		err = errors.New("-duration must be at least 1s")
	case !f.filer && (f.busy || f.speed != 0 || f.size != 1):
		err = errors.New("-busy, -speed and -size need -filer")
	case f.connected < 0:
		err = errors.New("-connected must not be negative")
	case !f.filer && f.connected != usualConnected:
		err = errors.New("-connected needs -filer")
	case !(f.speed >= 0 && f.size > 0):
		err = errors.New("-speed and -size must be positive")
	}
	return err
}

func (f *flags) defineOldFlags(set *flag.FlagSet) {
	set.StringVar(&f.generate, "generate", "", "only write the old cluster to this new data directory")
	set.BoolVar(&f.halfKafka, "half-kafka", false, "give Apache Kafka half of the old cluster's segments, because it keeps them all open")
	f.scale = 1
	set.Func("scale", "`FACTOR` for the size of the old cluster in crashes and restarts; 0 is a new cluster (default 1)", func(text string) (err error) {
		if f.scale, err = strconv.ParseFloat(text, 64); err != nil || !(f.scale >= 0 && f.scale <= 100) {
			return errors.New("want a number from 0 to 100")
		}
		return nil
	})
}

func (f *flags) defineFilerFlags(set *flag.FlagSet) {
	set.StringVar(&f.logs, "logs", "", "with -filer, folder for the logs of the brokers")
	set.Func("set", "with -filer, a further setting of kaas as `KEY=VALUE`; may be repeated", func(setting string) error {
		f.overrides = append(f.overrides, setting)
		return nil
	})
	set.BoolVar(&f.busy, "busy", false, "with -filer, run crashes, restarts and overloads in the busy cluster")
	set.IntVar(&f.connected, "connected", usualConnected, "`NUMBER` of idle clients in the busy cluster, which all refresh their metadata in a failover")
	set.Float64Var(&f.speed, "speed", 0, "`MB/s` of the file server with -busy and in overloads; loads and data grow with it (default: 20, or the workload's)")
	set.Float64Var(&f.size, "size", 1, "`FACTOR` for the data that -busy and overloads start with")
	f.clients = canary.Libraries()
	set.Func("clients", "with -filer, the `LIST` of clients in crashes, drains and restarts; all is every library (default "+strings.Join(f.clients, ",")+")", func(list string) (err error) {
		list = strings.Replace(list, "all", strings.Join(append(canary.Libraries(), canary.OtherLibraries()...), ","), 1)
		f.clients, err = selected("-clients", list, canary.Clients(), func(name string) string { return name })
		return err
	})
}

// complete fills in the defaults that follow from other flags.
func (f *flags) complete() {
	if f.binary == "" {
		f.binary = filepath.Join(f.root, "bin", "kaas")
	}
	if f.baseline != "" && !f.filer && !f.cluster {
		f.contestants = nameKaas
	}
	if f.duration == 0 {
		f.duration = f.usualDuration()
	}
	if f.dir == "" {
		f.dir = filepath.Join(f.root, ".cache")
	}
	if f.out == "" && !f.quick && f.works == "" {
		f.out = filepath.Join(f.root, ".cache", "bench")
	}
}

func (f *flags) usualContestants() string {
	if f.tiering {
		return nameKaas
	}
	if f.backlog || f.growth {
		return nameKaas + "," + nameKafkaCache
	}
	if f.filer && f.baseline != "" {
		return nameKaas + "," + nameBaseline
	}
	if f.filer {
		return allContestants() + "," + nameKaasInterval
	}
	return allContestants()
}

func (f *flags) usualDuration() time.Duration {
	if f.quick {
		return 2 * time.Second
	}
	return 10 * time.Second
}

// idlePartitions is the size of the idle topic in the crash workloads.
func (f *flags) idlePartitions() int {
	if f.quick {
		return 240
	}
	return 2400
}

func (f *flags) settings() settings {
	s := fullSettings()
	if f.quick {
		s = quickSettings()
	}
	if f.duration > 0 {
		s.OfferedTime = f.duration
	}
	if f.mirror {
		s.Rounds, s.WarmBytes, s.OneBytes = 1, s.WarmBytes/2, s.OneBytes/2
	}
	if f.rounds > 0 {
		s.Rounds = f.rounds
	}
	if f.cluster {
		s.Strikes = 2
		s.WarmBytes, s.EightBytes = s.WarmBytes/4, s.EightBytes/8
	}
	if f.cluster && f.rounds > 0 {
		s.Strikes = f.rounds
	}
	s.Idle, s.Large, s.Works = f.idle, f.large, f.works
	return s
}

// choose returns the contestants that are wanted, in the order of the tables.
func (f *flags) choose() ([]contestant, error) {
	wanted := strings.Split(f.contestants, ",")
	var chosen []contestant
	if slices.Contains(wanted, nameKaas) {
		chosen = append(chosen, contestant{nameKaas, "kaas", kaasLauncher{binary: f.binary, profiles: f.profiles != ""}})
	}
	if slices.Contains(wanted, nameKafkaFsync) || slices.Contains(wanted, nameKafkaCache) {
		scripts, err := findScripts(f.root)
		if err != nil {
			return nil, err
		}
		for _, c := range []contestant{
			{nameKafkaFsync, "Apache Kafka, honest fsync", apacheLauncher{scripts: scripts, overrides: []string{"log.flush.interval.messages=1"}}},
			{nameKafkaCache, "Apache Kafka, page cache", apacheLauncher{scripts: scripts}},
		} {
			if slices.Contains(wanted, c.name) {
				chosen = append(chosen, c)
			}
		}
	}
	if len(chosen) != len(wanted) {
		return nil, fmt.Errorf("-contestants %s: choose from %s, %s and %s", f.contestants, nameKaas, nameKafkaFsync, nameKafkaCache)
	}
	return chosen, nil
}

// command repeats the benchmark; it omits the folders, which differ between machines.
func (f *flags) command() string {
	var kept []string
	add := func(wanted bool, text string) {
		if wanted {
			kept = append(kept, text)
		}
	}
	add(f.backlog, "-backlog")
	add(f.growth, "-growth")
	add(f.share, "-share")
	add(f.mirror, "-mirror")
	add(f.tiering, "-tiering")
	add(f.quick, "-quick")
	add(f.rounds > 0, fmt.Sprintf("-rounds %d", f.rounds))
	add(f.contestants != f.usualContestants(), "-contestants "+f.contestants)
	add(f.works != "", "-works \""+f.works+"\"")
	add(f.baseline != "", "-baseline "+f.baseline)
	add(f.clients != nil && !slices.Equal(f.clients, canary.Libraries()), "-clients "+strings.Join(f.clients, ","))
	add(f.halfKafka, "-half-kafka")
	add(f.scale != 1 && (f.filer || f.cluster), fmt.Sprint("-scale ", f.scale))
	add(f.busy, "-busy")
	add(f.connected != usualConnected && f.filer, fmt.Sprint("-connected ", f.connected))
	add(f.speed != 0, fmt.Sprint("-speed ", f.speed))
	add(f.size != 1 && f.filer, fmt.Sprint("-size ", f.size))
	add(f.idle, "-idle")
	add(f.large, "-large")
	add(f.duration != 0 && f.duration != f.usualDuration(), "-duration "+f.duration.String())
	for _, setting := range f.overrides {
		add(true, "-set "+setting)
	}
	target := "make bench"
	if f.filer {
		target = "make bench-filer"
	}
	if f.cluster {
		target = "make bench-cluster"
	}
	if len(kept) == 0 {
		return target
	}
	return target + " BENCH='" + strings.Join(kept, " ") + "'"
}

func allContestants() string {
	return strings.Join([]string{nameKaas, nameKafkaFsync, nameKafkaCache}, ",")
}
