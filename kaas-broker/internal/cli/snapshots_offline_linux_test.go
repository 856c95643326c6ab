package cli_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// layout is the directories of a single broker with two volumes.
type layout struct {
	root, data, bulk, cluster string
	extra                     []string
}

func newLayout(t *testing.T, separate bool, extra ...string) layout {
	root := t.TempDir()
	s := layout{root: root, data: root + "/data", bulk: root + "/bulk", cluster: root + "/data/__cluster", extra: extra}
	if separate {
		s.cluster = root + "/control"
	}
	return s
}

func (s layout) flags() string {
	return fmt.Sprintf(" --data-dir %s --cluster-dir %s --log-dirs bulk=%s", s.data, s.cluster, s.bulk)
}

func (s layout) args() []string {
	return append(strings.Fields(s.flags()+" --override kaas.storage.reserve.bytes=0"), s.extra...)
}

func (s layout) serve(t *testing.T, terms chan<- declare.Term) (sh *clitest.Shell, stop func()) {
	t.Helper()
	must.Succeed(t, os.MkdirAll(s.bulk, 0o700))
	b, stop := serve(t, terms, config.Input{Args: s.args()})
	sh = clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Await("volumes", 0, "bulk", "!offline")
	return sh, stop
}

// fill writes a short log, and a longer one on the other volume, which a snapshot links.
func fill(sh *clitest.Shell) {
	sh.Expect("topics create orders -c retention.ms=3600000 -c kaas.volumes=default", 0)
	sh.Expect("topics create videos -c kaas.volumes=bulk", 0)
	sh.Expect("produce -t orders one two", 0)
	sh.Expect("groups reset-offsets billing -t orders --to 1", 0)
	sh.Stdin = strings.Repeat(strings.Repeat("v", 999)+"\n", 1500)
	sh.Expect("produce -t videos", 0)
}

func createSnapshot(sh *clitest.Shell, name string) []string {
	return strings.Fields(sh.Expect("snapshots create "+name, 0).Stdout)
}

// contents describes all files and directories below dir.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	must.Succeed(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		data, _ := os.ReadFile(path)
		all[path] = string(data)
		return err
	}))
	return all
}

func matchOne(t *testing.T, pattern string) string {
	t.Helper()
	found, _ := filepath.Glob(pattern)
	if len(found) != 1 {
		t.Fatalf("%s matches %v", pattern, found)
	}
	return found[0]
}

func flipByte(t *testing.T, path string, at int64) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	must.Succeed(t, err)
	defer file.Close()
	b := make([]byte, 1)
	_, readErr := file.ReadAt(b, at)
	_, writeErr := file.WriteAt([]byte{b[0] ^ 1}, at)
	must.Succeed(t, errors.Join(readErr, writeErr))
}

func copyDirs(t *testing.T, dirs []string) (copies []string) {
	for _, dir := range dirs {
		copies = append(copies, filepath.Join(t.TempDir(), "copy"))
		must.Succeed(t, os.CopyFS(copies[len(copies)-1], os.DirFS(dir)))
	}
	return copies
}

func TestRestoreASnapshot(t *testing.T) {
	t.Parallel()
	for name, separate := range map[string]bool{"from a separate cluster directory": true, "to a separate cluster directory": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			terms, live, target := make(chan declare.Term), newLayout(t, separate), newLayout(t, !separate)
			sh, _ := live.serve(t, terms)
			fill(sh)
			sh.Expect("topics create gone", 0)
			softDelete(t, <-terms, "gone")
			dirs := createSnapshot(sh, "nightly")
			sh.Expect("produce -t orders later", 0)
			before := contents(t, dirs[len(dirs)-1])

			restore := "snapshots restore " + strings.Join(dirs, " ") + target.flags()
			sh.Expect(restore, 0, "linked 1.5 MB and copied 0 B", "topic gone: was soft-deleted", "are OFF", "The snapshot is restored", "!EMPTY")
			sh.Expect(restore, 0, "The snapshot is restored", "!linked")

			restored, stop := target.serve(t, nil)
			restored.Await("topics describe orders", 0, "kaas.cleanup.paused", "3600000")
			restored.Expect("produce -t orders three", 0)
			restored.Expect("consume -t orders -g billing --max-messages 2", 0, "two three", "!one")
			restored.Expect("consume -t videos --partition 0 --offset 1499 --max-messages 1", 0, "vvv")
			restored.Expect("topics list --deleted", 0, "!gone")
			stop()
			sh.Expect(restore, 1, "is not empty")
			sh.Expect("consume -t orders --from-beginning --max-messages 3", 0, "one two later")
			if !maps.Equal(before, contents(t, dirs[len(dirs)-1])) {
				t.Error("the snapshot has changed")
			}
		})
	}
}

func TestRestoreRefusesBadInput(t *testing.T) {
	t.Parallel()
	live := newLayout(t, false)
	sh, stop := live.serve(t, nil)
	fill(sh)
	dirs, other := createSnapshot(sh, "nightly"), createSnapshot(sh, "other")
	stop()
	type input struct {
		*testing.T
		dirs   []string
		target *layout
		flags  string
	}
	const data, bulk = 0, 1
	file := func(in *input, volume int, pattern string) string { return matchOne(in.T, in.dirs[volume]+pattern) }
	segment := func(in *input) string { return file(in, bulk, "/videos/*/*/*.log") }
	manifest := func(in *input) string { return file(in, data, "/orders/*/*/manifest.*") }
	occupy := func(dir, name string) error {
		return errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	for name, test := range map[string]struct {
		spoil func(in *input) error
		says  string
		// verify has the flags with which the verification must fail too.
		verify string
	}{
		"a missing segment":   {func(in *input) error { return os.Remove(segment(in)) }, ".log is missing", " "},
		"a short segment":     {func(in *input) error { return os.Truncate(segment(in), 1000) }, "has 1000 bytes instead of", " "},
		"an altered segment":  {func(in *input) error { flipByte(in.T, segment(in), 5000); return nil }, "checksum of the batch is wrong", " --records"},
		"an altered offset":   {func(in *input) error { flipByte(in.T, segment(in), 7); return nil }, "partition videos-0: 0000", " --records"},
		"an altered index":    {func(in *input) error { flipByte(in.T, file(in, bulk, "/videos/*/*/*.index"), 7); return nil }, ".index is damaged", " --records"},
		"an altered manifest": {func(in *input) error { flipByte(in.T, manifest(in), 20); return nil }, "partition orders-0: manifest.", " "},
		"a missing partition": {func(in *input) error { return os.RemoveAll(in.dirs[data] + "/orders") }, "partition orders-0: orders/", " "},
		"missing users":       {func(in *input) error { return os.Remove(file(in, data, "/__cluster/users.*")) }, "cluster directory: users.", " "},
		"a link for a segment": {func(in *input) error {
			path := segment(in)
			return errors.Join(os.Rename(path, in.dirs[bulk]+"/moved"), os.Symlink(in.dirs[bulk]+"/moved", path))
		}, ".log cannot be read", " "},
		"a missing volume":               {func(in *input) error { in.dirs = in.dirs[:1]; return nil }, "also has the volume bulk", " "},
		"two snapshots":                  {func(in *input) error { in.dirs[bulk] = other[bulk]; return nil }, "belong to different snapshots", " "},
		"no snapshot":                    {func(in *input) error { in.dirs = []string{live.data}; return nil }, live.data + " has no inventory.json", " "},
		"no such directory":              {func(in *input) error { in.dirs[bulk] += "s"; return nil }, "no such file or directory", " "},
		"a file in the target":           {func(in *input) error { return occupy(in.target.bulk, "notes") }, "bulk is not empty: it has notes", ""},
		"an identity file in the target": {func(in *input) error { return occupy(in.target.data, ".kaas-volume.json") }, "data is not empty", ""},
		"the live cluster":               {func(in *input) error { *in.target = live; return nil }, "is not empty", ""},
		"the snapshot itself": {func(in *input) error {
			in.target.data, in.target.cluster = in.dirs[data], in.dirs[data]+"/__cluster"
			return nil
		}, "is inside the snapshot", ""},
		"inside the copy": {func(in *input) error { in.target.bulk = in.dirs[data] + "/new/bulk"; return nil }, "is inside the snapshot", ""},
		"a link into the copy": {func(in *input) error {
			link := in.TempDir() + "/link"
			in.target.bulk = link + "/new"
			return os.Symlink(in.dirs[bulk], link)
		}, "is inside the snapshot", ""},
		"among the snapshots":    {func(in *input) error { in.target.bulk += "/.kaas-snapshots/new"; return nil }, "is inside .kaas-snapshots", ""},
		"no place for a volume":  {func(in *input) error { in.flags = " --log-dirs="; return nil }, "--log-dirs bulk=PATH", ""},
		"another cluster id":     {func(in *input) error { in.flags = " --override kaas.cluster.id=other"; return nil }, "kaas.cluster.id is other", ""},
		"adoption with no store": {func(in *input) error { in.flags = " --adopt-remote"; return nil }, "needs --remote-storage", ""},
	} {
		t.Run(name, func(t *testing.T) {
			sh, in := clitest.NewShell(t, ""), &input{T: t, dirs: copyDirs(t, dirs), target: new(newLayout(t, false))}
			must.Succeed(t, test.spoil(in))
			before := contents(t, in.target.root)
			sh.Expect("snapshots restore "+strings.Join(in.dirs, " ")+in.target.flags()+in.flags, 1, test.says)
			if !maps.Equal(before, contents(t, in.target.root)) {
				t.Error("the target has changed")
			}
			if test.verify != "" {
				sh.Expect("snapshots verify "+strings.Join(in.dirs, " ")+test.verify, 1, test.says)
			}
		})
	}
}

func TestOfflineSnapshotUsage(t *testing.T) {
	sh := clitest.NewShell(t, "")
	for line, want := range map[string]string{
		"verify":                                    "which directory?",
		"verify dir --share 0%":                     "want a percentage",
		"verify dir --share 0.1":                    "want a percentage",
		"verify dir --share NaN%":                   "want a percentage",
		"verify dir --share 101%":                   "want a percentage",
		"verify dir --rate fast":                    "want bytes a second",
		"verify dir --rate 0":                       "want bytes a second",
		"restore dir":                               "--data-dir",
		"restore --data-dir new":                    "which snapshot?",
		"restore dir --dta-dir new":                 "--data-dir",
		"restore d --data-dir new --dry-run":        "has no --dry-run",
		"restore d --allow-damage=maybe":            "want true or false",
		"restore d --adopt-remote --release-remote": "only one of",
	} {
		sh.Expect("snapshots "+line, 2, want)
	}
	sh.Expect("repair-volumes --data-dir d --dry-run=true", 2, "has no --dry-run")
	sh.Expect("rotate-keys", 2, "--data-dir")
	sh.Expect("snapshots verify nightly", 1, "DATA_DIR/.kaas-snapshots/nightly")
	sh.Expect("free-space --data-dir d --delete-snapshot ../a", 2, "invalid snapshot name")
	sh.Expect("free-space --data-dir d --delete-snapshot a --delete-topic b", 2, "only one of")
}

func TestConfigurationProblemsStayReadable(t *testing.T) {
	sh := clitest.NewShell(t, "")
	for _, command := range []string{"snapshots restore dir", "repair-volumes", "free-space"} {
		sh.Expect(command+" --data-dir same --cluster-dir same --log-dirs bulk", 2,
			"flag --cluster-dir", "flag --log-dirs", "--help", `!\n`)
	}
}

func TestSnapshotDirectoriesAreAbsolute(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root)
	sh, _ := layout{data: "data/", cluster: "./control", bulk: root + "/bulk"}.serve(t, nil)
	dirs := createSnapshot(sh, "nightly")
	t.Chdir(t.TempDir())
	sh.Expect("snapshots verify "+strings.Join(dirs, " "), 0)
}

func TestSnapshotsInADeeperDirectoryAreNamed(t *testing.T) {
	t.Parallel()
	live, fetched := newLayout(t, false), t.TempDir()
	sh, _ := live.serve(t, nil)
	dirs := createSnapshot(sh, "nightly")
	for _, dir := range dirs {
		must.Succeed(t, os.CopyFS(fetched+dir, os.DirFS(dir)))
	}
	must.Succeed(t, os.CopyFS(fetched+live.data+"/.kaas-snapshots/.attempt.x", os.DirFS(dirs[0])))
	sh.Expect("snapshots verify "+fetched, 1, fetched+dirs[0], fetched+dirs[1], "!.attempt")
	sh.Expect("snapshots restore "+fetched+newLayout(t, false).flags(), 1, fetched+dirs[0], fetched+dirs[1])
	sh.Expect("snapshots verify "+live.data, 1, dirs[0])
	sh.Expect("snapshots verify "+t.TempDir(), 1, "an incomplete copy")
}

// The signals reach the whole process, so this test is not parallel.
func TestInterruptedVerification(t *testing.T) {
	sh, _ := newLayout(t, false).serve(t, nil)
	fill(sh)
	dirs := createSnapshot(sh, "nightly")
	signals, done := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(signals, os.Interrupt)
	defer signal.Stop(signals)
	var sender sync.WaitGroup
	defer sender.Wait()
	defer close(done)
	sender.Go(func() {
		for tick := time.Tick(10 * time.Millisecond); syscall.Kill(os.Getpid(), syscall.SIGINT) == nil; {
			<-signals
			select {
			case <-done:
				return
			case <-tick:
			}
		}
	})
	sh.Expect("snapshots verify --rate 1 "+strings.Join(dirs, " "), 1, "interrupted", "!partition")
}

func TestRestoreWhatIsLeftOfADamagedCopy(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	sh, _ := newLayout(t, false).serve(t, nil)
	fill(sh)
	dirs, target := copyDirs(t, createSnapshot(sh, "nightly")), newLayout(t, false)
	must.Succeed(t, os.Remove(matchOne(t, dirs[1]+"/videos/*/*/*.log")))
	// A file of an earlier copy to the same place does not count.
	must.Succeed(t, os.WriteFile(filepath.Join(matchOne(t, dirs[0]+"/orders/*/0"), "manifest.00ffffff"), []byte("{}"), 0o600))
	sh.Expect("snapshots restore --allow-damage=false --skip-records=true "+strings.Join(dirs, " ")+target.flags(), 1, "nothing was changed")
	sh.Expect("snapshots restore --allow-damage "+strings.Join(dirs, " ")+target.flags(), 1,
		"Left to do: 1. partition videos-0 is damaged", "kaas repair-partition -- videos 0", "are OFF", "brokers can start", "!orders-0")

	restored, stop := target.serve(t, nil)
	restored.Await("consume -t orders --from-beginning --max-messages 2", 0, "one two")
	restored.Await("status", 1, "videos-0")
	restored.Expect("repair-partition videos 0", 0)
	stop()
	sh.Expect("repair-volumes"+target.flags(), 0, "The volumes agree")
}

func TestRestoreOfATieredClusterNeedsAFlag(t *testing.T) {
	t.Parallel()
	store := []string{"--remote-storage", "file://" + t.TempDir(), "--override", "remote.log.manager.task.interval.ms=50", "--override", "log.retention.check.interval.ms=50"}
	sh, _ := newLayout(t, false, store...).serve(t, nil)
	sh.Expect("topics create orders -c remote.storage.enable=true -c local.retention.ms=1", 0)
	sh.Expect("produce -t orders first", 0)
	sh.Await("topics describe orders", 0, "COPY-LAG 0 1 0 0 B 73 B 0 B")
	target := newLayout(t, false, store...)
	restore := "snapshots restore " + strings.Join(createSnapshot(sh, "nightly"), " ") + target.flags()
	sh.Expect(restore, 1, "add one of these flags")
	sh.Expect(restore+" --release-remote --new-cluster-id", 1, "cannot get a new id")
	if made := contents(t, target.root); len(made) > 1 {
		t.Errorf("the refused restore has made %v", made)
	}
	sh.Expect(restore+" --release-remote=false", 1, "add one of these flags")
	sh.Expect(restore+" --release-remote=true", 0, "has no remote records", "remote storage: released")
	restored, stop := target.serve(t, nil)
	restored.Await("consume -t orders --from-beginning --max-messages 1", 0, "first")

	// The original gets the topic back from the copy, with the record that only the store has.
	sh.Expect("mirror create copy"+sourceConfig(t, restored.Address), 1, "own id", "kaas.advertised.cluster.id")
	stop()
	target.extra = append(target.extra, "--override", "kaas.advertised.cluster.id=scratch")
	restored, _ = target.serve(t, nil)
	sh.Expect("topics delete orders", 0)
	sh.Expect("mirror create copy --topics orders"+sourceConfig(t, restored.Address), 0, "of cluster scratch")
	sh.Await("consume -t orders --until-end", 0, "first")
}

func TestRestoreTakesRemoteStorageOver(t *testing.T) {
	if testtier.Short() {
		t.Skip("the restore waits for the original's ownership to expire")
	}
	t.Parallel()
	for flag, want := range map[string]string{"--adopt-remote": "first third", "--recover-remote": "first second third"} {
		t.Run(flag[2:], func(t *testing.T) {
			t.Parallel()
			store := []string{"--remote-storage", "file://" + t.TempDir(), "--override", "remote.log.manager.task.interval.ms=50", "--override", "log.retention.check.interval.ms=50"}
			sh, stop := newLayout(t, false, store...).serve(t, nil)
			sh.Expect("topics create orders -c remote.storage.enable=true -c local.retention.ms=1", 0)
			sh.Expect("produce -t orders first", 0)
			sh.Await("topics describe orders", 0, "COPY-LAG 0 1 0 0 B 73 B 0 B")
			directories := createSnapshot(sh, "nightly")
			sh.Expect("produce -t orders second", 0)
			sh.Await("topics describe orders", 0, "COPY-LAG 0 2 1 0 B 147 B 0 B")
			stop()
			target := newLayout(t, false, store...)
			sh.Expect("snapshots restore "+strings.Join(directories, " ")+target.flags()+" --remote-storage "+store[1]+" "+flag, 0, "The snapshot is restored")
			restored, _ := target.serve(t, nil)
			restored.Expect("produce -t orders third", 0)
			restored.Await(fmt.Sprint("consume -t orders --from-beginning --max-messages ", len(strings.Fields(want))), 0, want)
		})
	}
}

func TestVerifyReportsDamageToTheCluster(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	live := newLayout(t, true)
	sh, _ := live.serve(t, nil)
	fill(sh)
	dirs := createSnapshot(sh, "nightly")
	verify := "snapshots verify " + strings.Join(dirs, " ")
	sh.Expect(verify+" --rate 1GiB", 0, "matches its inventory: 2 partitions and 4 coordinator partitions", "Read 1.5 MB")

	copies := copyDirs(t, dirs)
	flipByte(t, matchOne(t, copies[2]+"/videos/*/*/*.log"), 5000)
	sh.Expect("snapshots verify --records "+strings.Join(copies, " "), 1, "partition videos-0")
	sh.Expect("status", 0)

	segment := matchOne(t, live.bulk+"/videos/*/*/*.log")
	flipByte(t, segment, 5000)
	sh.Expect(verify, 0, "!Read")
	sh.Expect(verify+" --share 10%", 1, "partition videos-0: "+filepath.Base(segment)+" is damaged at byte 0")
	sh.Await("status", 1, "videos-0", "repair-partition")

	flipByte(t, segment, 5000)
	sh.Expect(verify+" --share 0.001%", 0)
	if reports, _ := filepath.Glob(live.bulk + "/.kaas-snapshots/.damage.*"); len(reports) > 0 {
		t.Errorf("%v is left, although the segment reads well", reports)
	}
}

// A snapshot has a copy of a small active segment, which may or may not share the live one's damage.
func TestDamageInACopiedSegmentIsReportedOnlyIfItIsLive(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	live := newLayout(t, false)
	sh, stop := live.serve(t, nil)
	for _, topic := range []string{"both", "flipped", "short"} {
		sh.Await("topics create -c kaas.volumes=default "+topic, 0)
		sh.Expect("produce -t "+topic+" one", 0)
		sh.Expect("produce -t "+topic+" two", 0)
	}
	flipByte(t, matchOne(t, live.data+"/both/*/*/*.log"), 65)
	dirs := createSnapshot(sh, "nightly")
	flipByte(t, matchOne(t, dirs[0]+"/flipped/*/*/*.log"), 65)
	must.Succeed(t, os.Truncate(matchOne(t, dirs[0]+"/short/*/*/*.log"), 65))
	sh.Expect("snapshots verify --records "+strings.Join(dirs, " "), 1, "both-0", "flipped-0", "short-0")
	stop()
	sh, _ = live.serve(t, nil) // a new term looks at the reports at once
	sh.Await("status", 1, "both-0")
	sh.Expect("status", 1, "!flipped", "!short")
	sh.Expect("topics clone flipped copy --snapshot nightly", 0, "copy-0 shares a damaged file")
}

func TestClonesAndRestoresInheritKnownDamage(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	live, target := newLayout(t, false), newLayout(t, false)
	sh, stop := live.serve(t, nil)
	fill(sh)
	dirs := strings.Join(createSnapshot(sh, "nightly"), " ")
	flipByte(t, matchOne(t, live.bulk+"/videos/*/*/*.log"), 5000)
	sh.Expect("snapshots verify --records "+dirs, 1, "partition videos-0")
	sh.Expect("topics delete videos", 0)
	stop()
	sh, stop = live.serve(t, nil) // a new term looks at the reports at once

	sh.Expect("topics clone orders sound --snapshot nightly", 0, "!damage")
	sh.Expect("topics clone videos copy --snapshot nightly", 0, "copy-0 shares a damaged file", "repair-partition --dry-run -- copy 0")
	sh.Expect("topics clone copy second", 0, "second-0 shares a damaged file")
	stop()
	sh, _ = live.serve(t, nil)
	sh.Await("status", 1, "copy-0", "second-0", "!videos")

	sh.Expect("snapshots restore --allow-damage "+dirs+target.flags(), 0,
		"Left to do: 1. partition videos-0 is damaged", "repair the partitions, and only then restart all clients")
	restored, _ := target.serve(t, nil)
	restored.Await("repair-partition --all", 0, "videos-0: repaired")
}

func TestCloneNamesADamagedCoordinatorPartition(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	sh, _ := newLayout(t, false).serve(t, nil)
	fill(sh)
	for i := range 3 { // so that the damage is not at the end of the log
		sh.Expect(fmt.Sprint("groups reset-offsets billing -t orders --to ", i), 0)
	}
	segments, err := filepath.Glob(createSnapshot(sh, "nightly")[0] + "/__cluster/__coordinator/*/*.log")
	must.Succeed(t, err)
	for _, segment := range segments {
		if info, err := os.Stat(segment); err == nil && info.Size() > 0 {
			flipByte(t, segment, 70)
		}
	}
	sh.Expect("topics clone orders copy --snapshot nightly --groups", 1, "snapshot nightly", "is damaged", "--allow-damage", "!attempts")
	sh.Expect("topics list", 0, "!copy")
	// Without groups and open transactions, a clone does not read the coordinator's records.
	sh.Expect("topics clone orders copy --snapshot nightly", 0, "copy")
}

func TestOfflineCommandsKnowSnapshots(t *testing.T) {
	t.Parallel()
	for name, separate := range map[string]bool{"separate": true, "nested": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			live := newLayout(t, separate)
			sh, stop := live.serve(t, nil)
			fill(sh)
			dirs := createSnapshot(sh, "nightly")
			stop()
			before := contents(t, live.root)
			sh.Expect("move-cluster-dir "+live.cluster+" "+live.root+"/moved", 1, dirs[0]+" cannot be moved")
			sh.Expect("free-space"+live.flags(), 0, "SIZE FREES videos", "SNAPSHOT CREATED EXPIRES SIZE FREES nightly 20")
			sh.Expect("free-space --delete-snapshot nightly --dry-run"+live.flags(), 0, "Would delete", "keep the other 1.5 MB")
			sh.Expect("free-space --delete-snapshot daily"+live.flags(), 1, "there is no snapshot daily")
			if !maps.Equal(before, contents(t, live.root)) {
				t.Error("the directories have changed")
			}

			sh.Expect("free-space --delete-topic videos"+live.flags(), 0, "!freed 1.5 MB", "Snapshots or cloned topics share the other 1.5 MB")
			sh.Expect("snapshots verify --records "+strings.Join(dirs, " "), 0)
			sh.Expect("free-space --delete-snapshot nightly"+live.flags(), 0, "freed 1.5 MB", "!keep")
			for _, dir := range dirs {
				if left, err := os.ReadDir(filepath.Dir(dir)); err != nil || len(left) > 0 {
					t.Errorf("%v is left: %v", left, err)
				}
			}
		})
	}
}
