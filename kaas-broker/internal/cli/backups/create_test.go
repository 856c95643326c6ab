package backups_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/backups"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/backupstate"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

var (
	single = testcluster.Options{Seed: 1, Brokers: 1, Single: true}
	pair   = testcluster.Options{Seed: 1, Brokers: 2}
)

func (s *site) addForeign(cluster string, at time.Time) {
	s.all = append(s.all, restic.Backup{ID: "foreign", Time: at, Tags: []string{"kaas-cluster=" + cluster, "kaas-snapshot=of-" + cluster}})
}

func (s *site) clusterID() string {
	state, _, err := s.admin.Backups(s.t.Context())
	must.Succeed(s.t, err)
	return state.ClusterID
}

func TestOnlyTheOwnerBacksUp(t *testing.T) {
	play(t, single, func(s *site) {
		adopt := func(force, dryRun bool, want admin.Action) {
			s.t.Helper()
			if outcome, err := backups.Adopt(s.t.Context(), s.admin, s.series(), force, dryRun); err != nil || outcome.Action != want {
				s.t.Fatalf("got %+v, %v, want %s", outcome, err, want)
			}
		}
		adopt(false, false, admin.Unchanged)
		s.addForeign("lost", time.Now())
		s.fail("is of cluster lost", "foreign")
		if _, err := backups.Adopt(s.t.Context(), s.admin, s.series(), false, false); err == nil || !strings.Contains(err.Error(), "--force") {
			s.t.Errorf("adopting another cluster's backup: %v", err)
		}
		adopt(true, true, admin.Adopted)
		s.restart()
		s.expectProblem("is of cluster lost")
		s.fail("is of cluster lost", "foreign")
		adopt(true, false, admin.Adopted)
		adopt(false, false, admin.Unchanged)
		s.succeed()

		s.addForeign(s.clusterID(), time.Now().Add(time.Millisecond))
		s.fail("was made by another copy of this cluster", "1", "foreign")
		s.expectProblem("run kaas backups adopt")
		adopt(false, false, admin.Adopted)
		s.expectProblem("has adopted the backups since")
		if result := s.succeed(); result.Kept != 1 || result.Removed != 2 {
			s.t.Errorf("got %+v", result)
		}
	})
}

func TestCheckPredictsARefusalAndStoresNothing(t *testing.T) {
	play(t, single, func(s *site) {
		o := backups.Options{Series: s.series(), Progress: func(string) func() { return func() {} }}
		if outcome, err := backups.Check(s.t.Context(), s.admin, o); err != nil || outcome.Done || len(s.all) > 0 {
			s.t.Errorf("got %+v, %v, and the backups %v", outcome, err, s.all)
		}
		s.addForeign("lost", time.Now())
		if _, err := backups.Check(s.t.Context(), s.admin, o); err == nil || !strings.Contains(err.Error(), "is of cluster lost") {
			s.t.Errorf("with another cluster's backup: %v", err)
		}
		s.expectProblem("")
	})
}

func TestCheckWarnsOfRemovals(t *testing.T) {
	play(t, single, func(s *site) {
		s.succeed()
		o := backups.Options{Series: s.series(), Keep: []string{"--keep-last=1"}, Progress: func(string) func() { return func() {} }}
		outcome, err := backups.Check(s.t.Context(), s.admin, o)
		if err != nil || len(outcome.Warnings) != 1 || !strings.Contains(outcome.Warnings[0], "of 1 backup in the repository") {
			s.t.Errorf("got %+v, %v", outcome, err)
		}
	})
}

func TestAnEmptyClusterWithTheSameIDAdoptsOnlyByForce(t *testing.T) {
	play(t, single, func(s *site) {
		s.addForeign(s.clusterID(), time.Now())
		refused := func() {
			s.fail("If the data was lost, restore that backup", "foreign")
			if _, err := backups.Adopt(s.t.Context(), s.admin, s.series(), false, false); err == nil || !strings.Contains(err.Error(), "--force") {
				s.t.Fatalf("the adoption: %v", err)
			}
		}
		refused()
		first := s.repository
		s.repository = &repository{id: "second"}
		s.succeed()
		s.repository = first
		refused()
		_, err := backups.Adopt(s.t.Context(), s.admin, s.series(), true, false)
		must.Succeed(s.t, err)
		s.succeed()
	})
}

func TestARepairedClusterAdoptsWithoutForce(t *testing.T) {
	play(t, single, func(s *site) {
		dir, err := s.Volume(testcluster.Data).Direct.OpenDir("__cluster")
		must.Succeed(s.t, err)
		defer dir.Close()
		repairTwice := func(want bool) {
			for range 2 {
				if hadState, err := backupstate.Clear(dir); err != nil || hadState != want {
					s.t.Fatalf("got %t, %v, want %t", hadState, err, want)
				}
			}
		}
		repairTwice(false)
		s.addForeign(s.clusterID(), time.Now())
		s.fail("before this cluster was restored or repaired", "foreign")
		_, err = backups.Adopt(s.t.Context(), s.admin, s.series(), false, false)
		must.Succeed(s.t, err)
		s.succeed()
		s.succeed()
		s.addForeign(s.clusterID(), time.Now().Add(time.Millisecond))
		s.fail("was made by another copy of this cluster", "2", "foreign")
		repairTwice(true)
	})
}

func TestNoBackupIsRemovedDuringARestoreOfTopics(t *testing.T) {
	play(t, single, func(s *site) {
		s.succeed()
		name := snapshots.NewImportName()
		s.on("backup", func(ctx context.Context) int {
			_, err := s.admin.CreateSnapshot(ctx, name, adminapi.CreateSnapshot{Import: &adminapi.NewImport{}}, func(string) {})
			must.Succeed(s.t, err)
			return 0
		})
		if result := s.succeed(); result.Kept != 2 || !strings.Contains(strings.Join(result.Warnings, " "), name) {
			s.t.Errorf("during the restore: %+v", result)
		}
		must.Succeed(s.t, s.admin.DeleteImport(s.t.Context(), name))
		if result := s.succeed(); result.Kept != 1 || len(result.Warnings) > 0 {
			s.t.Errorf("after the restore: %+v", result)
		}
	})
}

func TestAMissingIncludedPathFailsTheRun(t *testing.T) {
	play(t, single, func(s *site) {
		s.include = []string{s.t.TempDir()}
		s.succeed()
		s.include = append(s.include, filepath.Join(s.include[0], "private"))
		s.fail("preparing the included files", "1")
	})
}

func TestAnAdoptionDuringARunStopsItsRemovals(t *testing.T) {
	play(t, single, func(s *site) {
		s.succeed()
		s.on("backup", func(context.Context) int {
			s.addForeign(s.clusterID(), time.Now().Add(time.Second))
			return 0
		})
		s.fail("added by another cluster during this run", "1", "foreign", "2")
	})
}

func TestABackupFromTheFutureDoesNotDisplaceNewOnes(t *testing.T) {
	play(t, single, func(s *site) {
		s.succeed()
		s.all[0].Time = time.Now().Add(time.Hour)
		s.fail("Correct the clock", "1", "2")
	})
}

func TestAClusterOwnsSeveralRepositories(t *testing.T) {
	play(t, single, func(s *site) {
		first := s.repository
		s.succeed()
		s.repository = &repository{id: "second"}
		s.succeed()
		s.succeed()
		s.repository = first
		s.succeed()
	})
}

func TestAFailedRunLeavesNoBackupAndNoSnapshot(t *testing.T) {
	play(t, single, func(s *site) {
		good := s.succeed()
		for text, code := range map[string]int{"exit code 1": 1, "could not process all files": 3, "password is wrong": 12} {
			s.on("backup", func(context.Context) int { return code })
			s.fail(text, "1")
		}
		s.on("backup", func(context.Context) int {
			must.Succeed(s.t, s.admin.DeleteSnapshot(s.t.Context(), "backup", adminapi.DeleteSnapshot{}))
			return 0
		})
		s.fail("was replaced, deleted or damaged", "1")
		list, err := s.admin.Snapshots(s.t.Context(), adminapi.SnapshotQuery{})
		if err != nil || len(list.Snapshots) > 0 || !list.LastBackup.Equal(good.Snapshot.Created) {
			s.t.Errorf("got %+v, %v", list, err)
		}
		s.succeed()
	})
}

func TestAReplacedSnapshotDoesNotCount(t *testing.T) {
	play(t, single, func(s *site) {
		var next adminapi.Snapshot
		s.on("backup", func(ctx context.Context) int {
			var err error
			next, err = s.admin.CreateSnapshot(ctx, "backup", adminapi.CreateSnapshot{Keep: time.Hour, Replace: true}, func(string) {})
			must.Succeed(s.t, err)
			return 0
		})
		s.fail("was replaced")
		for range 2 { // the other snapshot is still there, and a repeat after a lost response succeeds
			must.Succeed(s.t, s.admin.DeleteSnapshot(s.t.Context(), "backup", adminapi.DeleteSnapshot{ID: next.ID, BackedUp: true}))
		}
		s.expectProblem("")
	})
}

func TestAnInterruptedRunReportsItsFailure(t *testing.T) {
	play(t, single, func(s *site) {
		ctx, cancel := context.WithCancelCause(s.t.Context())
		s.on("backup", func(context.Context) int {
			cancel(errors.New("terminated signal received"))
			return 130
		})
		if _, err := s.create(ctx); !errors.Is(err, context.Canceled) {
			s.t.Errorf("got %v", err)
		}
		s.expectProblem("while saving the snapshot, it was interrupted")
	})
}

func TestALockOfAKilledResticIsAwaited(t *testing.T) {
	play(t, single, func(s *site) {
		stale := time.Now().Add(time.Minute)
		s.during = func(_ context.Context, command string) int {
			if command == "forget" && time.Now().Before(stale) {
				return 11
			}
			return 0
		}
		s.succeed()
	})
}

func (s *site) begin(run string) {
	must.Succeed(s.t, s.admin.ChangeBackup(s.t.Context(), adminapi.BackupChange{Step: adminapi.BackupBegin, Run: run}))
}

func TestAKilledRunIsReportedAndFollowed(t *testing.T) {
	play(t, pair, func(s *site) {
		s.begin("killed")
		s.Process(s.Controller()).Kill()
		time.Sleep(adminapi.BackupLapse - time.Second)
		s.expectProblem("")
		time.Sleep(time.Minute)
		s.expectProblem("it was killed")
		s.succeed()

		s.begin("killed again")
		s.succeed()
		err := s.admin.ChangeBackup(s.t.Context(), adminapi.BackupChange{Step: adminapi.BackupOwn, Run: "killed again", Series: "x", Own: []string{"y"}})
		if !errors.Is(err, kerr.ResourceNotFound) {
			s.t.Errorf("a step of the replaced run: %v", err)
		}
	})
}

func TestARunKeepsItsLeaseThroughAFailover(t *testing.T) {
	play(t, pair, func(s *site) {
		s.on("backup", func(ctx context.Context) int {
			s.Process(s.Controller()).Kill()
			if _, err := s.create(ctx); err == nil || !strings.Contains(err.Error(), "another backup is running") {
				s.t.Errorf("a second run: %v", err)
			}
			s.expectProblem("")
			return 0
		})
		s.succeed()
	})
}

func TestARunThatHasLostItsLeaseStops(t *testing.T) {
	play(t, single, func(s *site) {
		s.on("backup", func(ctx context.Context) int {
			heal := s.Inject(s.CutLinks(func(from, to testcluster.Host) bool { return from.Node != to.Node }))
			time.Sleep(adminapi.BackupLapse + time.Minute)
			heal()
			<-ctx.Done()
			return 130
		})
		if _, err := s.create(s.t.Context()); err == nil || !strings.Contains(err.Error(), "lost its lease") {
			s.t.Errorf("got %v", err)
		}
		s.expectProblem("cannot reach the brokers")
	})
}

func TestADamagedRepositoryIsNotPrunedAndGetsOnlyRestorableBackups(t *testing.T) {
	play(t, single, func(s *site) {
		s.succeed()
		codes := map[string]int{"check": 1, "check all": 1, "dump": 1}
		s.during = func(_ context.Context, command string) int { return codes[command] }
		s.fail("restic check has found errors", "1")
		delete(codes, "dump")
		s.fail("restic check has found errors", "1", "3")
		clear(codes)
		s.succeed()
	})
}

func TestAFailedCheckWithoutAFindingHasNoVerdict(t *testing.T) {
	play(t, single, func(s *site) {
		s.succeed()
		s.says = "download error: The provided token has expired.\nThe repository is damaged and must be repaired."
		for _, code := range []int{1, -1, 10, 12, 130} {
			s.during = func(_ context.Context, command string) int {
				return map[string]int{"check": code, "dump": code}[command]
			}
			_, err := s.create(s.t.Context())
			if err == nil || strings.Contains(err.Error(), "Move away") || code == 1 && strings.Contains(err.Error(), "damaged") {
				s.t.Errorf("exit code %d: error %v", code, err)
			}
			time.Sleep(time.Second)
		}
		s.failIn("check") // the new backup is readable, so it is kept, and none is removed
		s.fail("its state is unknown", "1", "7")
		s.failIn("dump")
		s.fail("its state is unknown", "1", "7")
		s.failIn("check all") // only the verdict damaged would read all data
		s.succeed()
	})
}

func TestAFindingLastsUntilAllDataIsRead(t *testing.T) {
	const found = "restic check has found errors"
	for name, between := range map[string]func(*site){
		"a retry": func(*site) {},
		"a restart": func(s *site) {
			s.restart()
			s.expectProblem(found)
		},
		"another failure": func(s *site) {
			s.on("cat", func(context.Context) int { return 12 })
			s.fail("password is wrong", "1")
		},
		"a repair": func(s *site) {
			s.repairAndAdopt(false)
			s.restart()
			s.expectProblem(found)
		},
		"a restore": func(s *site) { s.repairAndAdopt(true) },
	} {
		t.Run(name, func(t *testing.T) {
			play(t, single, func(s *site) {
				s.succeed()
				s.failIn("check", "check all", "dump")
				s.fail(found, "1")
				between(s)
				s.failIn("check all", "dump") // the sample misses the damage
				s.fail(found, "1")
				s.failIn("check all") // only the old backup has it
				s.fail(found, "1", "4")
				s.failIn()
				s.succeed()
				s.failIn("check all", "dump") // neither runs any more
				s.succeed()
			})
		})
	}
}

// Reading the new backup does not find this damage again.
func TestAFindingAboutOldBackupsOutlastsARepair(t *testing.T) {
	play(t, single, func(s *site) {
		s.succeed()
		s.failIn("check", "check all")
		s.fail("restic check has found errors", "1", "2")
		s.repairAndAdopt(false)
		s.failIn("check all")
		s.fail("restic check has found errors", "1", "2", "3")
	})
}

func (s *site) repairAndAdopt(restored bool) {
	dir, err := s.Volume(testcluster.Data).Direct.OpenDir("__cluster")
	must.Succeed(s.t, err)
	defer dir.Close()
	if restored {
		must.Succeed(s.t, dir.Remove("backup.json"))
	}
	_, err = backupstate.Clear(dir)
	must.Succeed(s.t, err)
	_, err = backups.Adopt(s.t.Context(), s.admin, s.series(), true, false)
	must.Succeed(s.t, err)
}

func TestAFindingOutlastsItsRun(t *testing.T) {
	play(t, single, func(s *site) {
		s.succeed()
		ctx, cancel := context.WithCancel(s.t.Context())
		s.on("check", func(context.Context) int { cancel(); return 1 })
		if _, err := s.create(ctx); !errors.Is(err, context.Canceled) {
			s.t.Fatalf("got %v", err)
		}
		s.failIn("check all", "dump")
		s.fail("restic check has found errors", "1")
	})
}

func (r *repository) failIn(commands ...string) {
	codes := map[string]int{}
	for _, command := range commands {
		codes[command] = 1
	}
	r.during = func(_ context.Context, command string) int { return codes[command] }
}

func (s *site) restart() {
	s.Process(1).Kill()
	time.Sleep(time.Second)
	s.Revive()
	time.Sleep(30 * time.Second)
}
