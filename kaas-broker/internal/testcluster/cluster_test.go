package testcluster

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func playSettled(t *testing.T, play func(t *testing.T, c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := Start(t, Options{Seed: 1, Brokers: 2, Volumes: []string{"bulk"}, SeparateClusterDir: true})
		defer c.End()
		time.Sleep(10 * time.Second)
		if problems := c.Problems(); c.Controller() == 0 || len(problems) > 0 {
			t.Fatalf("the controller is %d, with problems %+v", c.Controller(), problems)
		}
		play(t, c)
	})
}

func TestFaultAffectsOneMountForItsShareOfEachPeriod(t *testing.T) {
	playSettled(t, func(t *testing.T, c *Cluster) {
		if _, err := c.Volume(Data).Direct.OpenDir("__cluster"); err == nil {
			t.Error("the data directory has a cluster directory")
		}
		sick := c.Process(1).Mount("bulk")
		c.Cycle(sick.Fail(syscall.EACCES), time.Second, 300*time.Millisecond)
		failures := map[*Mount]int{}
		time.Sleep(50 * time.Millisecond)
		for range 20 {
			next := time.After(100 * time.Millisecond)
			for _, m := range []*Mount{sick, c.Process(1).Mount(Data), c.Process(2).Mount("bulk")} {
				if errors.Is(m.call(vfs.Op{Kind: vfs.OpUsage}), syscall.EACCES) {
					failures[m]++
				}
			}
			<-next
		}
		if len(failures) != 1 || failures[sick] != 6 {
			t.Errorf("%d mounts have failed, the sick one in %d of 20 calls", len(failures), failures[sick])
		}
	})
}

func TestCutBlocksOneDirection(t *testing.T) {
	playSettled(t, func(t *testing.T, c *Cluster) {
		reaches := func(dial func(context.Context, string, string) (net.Conn, error), node int) bool {
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			conn, err := dial(ctx, "tcp", c.Process(node).Address())
			return err == nil && conn.Close() == nil
		}
		links := func() [4]bool {
			return [4]bool{reaches(c.Process(1).dial, 2), reaches(c.Process(2).dial, 1), reaches(c.Client(1), 1), reaches(c.Client(1), 2)}
		}
		heal := c.Inject(All(c.Cut(1, 2), c.Cut(Clients, 1)))
		if got := links(); got != [4]bool{false, true, false, true} {
			t.Errorf("during the cuts: %v", got)
		}
		heal()
		if got := links(); got != [4]bool{true, true, true, true} {
			t.Errorf("after the cuts: %v", got)
		}
	})
}
