package assumptions

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"strconv"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const delegationsParameter = "/sys/module/nfsv4/parameters/directory_delegations"

// lead makes a claim and uses it as a leader does, after which an NFS client may have its delegation.
func lead(dir vfs.Dir, name string) vfs.Claim {
	check(dir.Mkdir(name))
	claim := orPanic(dir.OpenClaim(name))
	check(orPanic(claim.Parent()).Close())
	check(claim.Check())
	return claim
}

func requireUnlinked(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, vfs.ErrUnlinked) {
		t.Errorf("check of a removed claim: %v", err)
	}
}

var callCount = regexp.MustCompile(`(?m)^\s+(GETATTR|READDIR|READDIRPLUS|SETATTR|ACCESS|LOOKUP): (\d+) `)

// countCalls returns the NFS calls of this machine during a function.
func countCalls(during func()) map[string]int {
	calls := map[string]int{}
	add := func(sign int) {
		for _, match := range callCount.FindAllSubmatch(orPanic(os.ReadFile("/proc/self/mountstats")), -1) {
			calls[string(match[1])] += sign * orPanic(strconv.Atoi(string(match[2])))
		}
	}
	add(-1)
	during()
	add(1)
	maps.DeleteFunc(calls, func(_ string, count int) bool { return count == 0 })
	return calls
}

func TestAssumptionEveryClaimCheckReachesTheServerOnNFS(t *testing.T) {
	run(t, fileServers, func(t *testing.T, s *shared) {
		const checks = 10
		claims := map[vfs.ClaimCheck]vfs.Claim{}
		s.first.do(func(vfs.Dir) {
			for _, chosen := range []vfs.ClaimCheck{vfs.CheckAuto, vfs.CheckStatx, vfs.CheckSetattr} {
				filesystem := orPanic(vfs.OSWith(s.first.path, vfs.OSOptions{Check: chosen}))
				claim := lead(orPanic(filesystem.OpenDir(".")), chosen.String())
				claims[chosen] = claim
				calls := countCalls(func() {
					for range checks {
						check(claim.Check())
					}
				})
				t.Logf("%d checks with %v: %v", checks, chosen, calls)
				if chosen == vfs.CheckStatx && calls["SETATTR"] > 0 {
					t.Error("the listings are inconclusive, although no other program lists the claim")
				}
			}
		})
		s.second.do(func(dir vfs.Dir) {
			for _, entry := range orPanic(dir.List()) {
				check(dir.Rmdir(entry.Name))
			}
		})
		s.first.do(func(vfs.Dir) {
			for _, claim := range claims {
				requireUnlinked(t, claim.Check())
			}
		})
	})
}

func TestAssumptionTrustedCheckIsOneGetattrOnNFS(t *testing.T) {
	run(t, []kind{nfsd3, nfsd4}, func(t *testing.T, s *shared) {
		before := shell(t, "c1", "cat "+delegationsParameter+" 2>/dev/null || true")
		if before != "" {
			// Linux 7.3 can deadlock if it gets N while it holds a delegation.
			shell(t, "c1", "umount /data; echo N >"+delegationsParameter+"; fileserver mount_data")
			t.Cleanup(func() { shell(t, "c1", "echo "+before+" >"+delegationsParameter) })
		}
		s.first.do(func(dir vfs.Dir) {
			const checks = 10
			claim := lead(dir, "claim")
			vfs.DetectCaches(claim)
			calls := countCalls(func() {
				for range checks {
					check(claim.Check())
				}
			})
			if !maps.Equal(calls, map[string]int{"GETATTR": checks}) {
				t.Errorf("%d checks have made the calls %v", checks, calls)
			}
			if warning := vfs.DelegationWarning(s.first.filesystem); warning != "" {
				t.Error(warning)
			}
		})
	})
}

// Replies take long, so one that the server sent before the removal is often still under way when
// the deciding check begins.
func TestCheckTakesNoEarlierReplyOnNFS(t *testing.T) {
	const rounds = 6
	for name, repeat := range map[string]func(claim vfs.Claim, directory *os.File){
		"of another check": func(claim vfs.Claim, _ *os.File) { claim.Check() },
		"of another program": func(_ vfs.Claim, directory *os.File) {
			orPanic(directory.Seek(0, io.SeekStart))
			check(unix.Fadvise(int(directory.Fd()), 0, 0, unix.FADV_DONTNEED))
			directory.ReadDir(-1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, nfs, func(t *testing.T, s *shared) {
				var claims [rounds]vfs.Claim
				var directories [rounds]*os.File
				s.first.do(func(dir vfs.Dir) {
					for round := range rounds {
						claims[round] = lead(dir, fmt.Sprint(round))
						directories[round] = orPanic(os.Open(s.first.file(fmt.Sprint(round))))
					}
				})
				// This recalls the delegation of the parent, which would delay each removal.
				s.second.do(func(dir vfs.Dir) { check(dir.Mkdir("recall")) })
				rig(t, "delay", "c1", "700ms")
				t.Cleanup(func() { rig(t, "delay", "c1", "0") })
				for round := range rounds {
					var stop atomic.Bool
					s.first.do(func(vfs.Dir) {
						go func() {
							for !stop.Load() {
								repeat(claims[round], directories[round])
							}
						}()
						orPanic(s.first.filesystem.Usage()) // takes as long as the first request and its reply
					})
					// The server's clock varies the moment of the removal within a round trip.
					shell(t, "server", fmt.Sprintf("sleep %.1f", 0.3*float64(round)))
					s.second.do(func(dir vfs.Dir) { check(dir.Rmdir(fmt.Sprint(round))) })
					s.first.do(func(vfs.Dir) {
						requireUnlinked(t, claims[round].Check())
						stop.Store(true)
					})
				}
			})
		})
	}
}

// The removal waits until the server has revoked the first machine's delegations, of which that
// machine learns nothing.
func TestCheckAfterACutPastTheLeaseOnNFS(t *testing.T) {
	run(t, []kind{nfsd4}, func(t *testing.T, s *shared) {
		var claim vfs.Claim
		s.first.do(func(dir vfs.Dir) {
			claim = lead(dir, "claim")
			orPanic(dir.List())
		})
		rig(t, "cut", "c1")
		t.Cleanup(func() { rig(t, "join", "c1") })
		s.second.do(func(dir vfs.Dir) { check(dir.Rmdir("claim")) })
		result := make(chan error, 1)
		s.first.do(func(vfs.Dir) {
			go func() { result <- claim.Check() }()
		})
		rig(t, "join", "c1")
		s.first.do(func(vfs.Dir) {
			requireUnlinked(t, <-result)
			requireUnlinked(t, claim.Check())
		})
	})
}
