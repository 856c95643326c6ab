package cli_test

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

// heldOutput signals the first records that are printed.
type heldOutput struct {
	strings.Builder

	first func()
}

func (o *heldOutput) Write(p []byte) (int, error) {
	o.first()
	return o.Builder.Write(p)
}

// consumeAround reads topic t. It runs change when the first records are printed, and lets no later
// fetch succeed until then.
func consumeAround(t *testing.T, b *brokertest.Broker, sh *clitest.Shell, flags string, change func()) clitest.Result {
	var advanced atomic.Bool // a client may discard a response, and repeat its first fetch
	held := b.InterceptFunc(func(request kmsg.Request) (none brokertest.Action) {
		fetch, is := request.(*kmsg.FetchRequest)
		if is && len(fetch.Topics) > 0 && fetch.Topics[0].Partitions[0].FetchOffset > 0 {
			advanced.Store(true)
		}
		if is && advanced.Load() {
			return brokertest.Fail(kerr.NotLeaderForPartition.Code)
		}
		return none
	})
	printed, done := make(chan struct{}), make(chan int)
	stdout, stderr := &heldOutput{first: sync.OnceFunc(func() { close(printed) })}, &strings.Builder{}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		done <- cli.Run(strings.Fields("consume -t t --timeout-ms 60000 "+flags), cli.Process{Context: ctx, Environ: sh.Environ, Stdout: stdout, Stderr: stderr})
	}()
	select {
	case <-printed:
	case code := <-done:
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	change()
	held.Stop()
	return clitest.Result{Code: <-done, Stdout: stdout.String(), Stderr: stderr.String()}
}

func TestConsumeWarnsOfDeletedRecords(t *testing.T) {
	t.Parallel()
	trim := []string{"topics delete-records t --before 3"}
	recreate := []string{"topics delete t", "topics create t", "produce -t t x y z"}
	const trimmed, recreated = "warning: partition 0: offsets 1 to 2 were deleted", "topic t was deleted and created again"
	for name, tc := range map[string]struct {
		flags  string
		change []string
		code   int
		values string
		notice string
	}{
		"trimmed":                 {"--from-beginning -n 2", trim, 3, "a d", trimmed},
		"trimmed in a group":      {"--from-beginning -n 2 -g g", trim, 3, "a d", trimmed},
		"emptied before the end":  {"-e", []string{"topics delete-records t --before end"}, 3, "a", "offsets 1 to 3 were deleted"},
		"recreated":               {"--from-beginning -n 4", recreate, 3, "a x y z", recreated},
		"recreated in a group":    {"--from-beginning -n 4 -g g", recreate, 3, "a x y z", recreated},
		"recreated under --since": {"--since 1h -n 4 -g g", recreate, 3, "a x y z", recreated},
		"recreated before an end": {"-e", recreate, 1, "a", recreated},
		"deleted":                 {"--from-beginning", recreate[:1], 1, "a", "warning: topic t was deleted"},
		"deleted before the end":  {"-e", recreate[:1], 1, "a", "there is no topic t"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, sh := startForGroups(t, brokertest.Config("fetch.max.bytes", "1024"))
			b.CreateTopic("t", 1, nil)
			sh.Expect("produce -t t a -H padding="+strings.Repeat("x", 2000), 0) // fills the first fetch
			sh.Expect("produce -t t b c d", 0)
			r := consumeAround(t, b, sh, tc.flags, func() {
				for _, line := range tc.change {
					sh.Expect(line, 0)
				}
			})
			if r.Code != tc.code || strings.Join(strings.Fields(r.Stdout), " ") != tc.values || strings.Count(r.Stderr, tc.notice) != 1 {
				t.Errorf("%+v", r)
			}
		})
	}
}

func TestGroupIsWarnedOfRecordsDeletedBetweenRuns(t *testing.T) {
	t.Parallel()
	_, sh := startForGroups(t)
	sh.Expect("produce -t t a b c d", 0)
	sh.Expect("consume -t t -g g --from-beginning -n 1", 0, "!warning")
	sh.Expect("topics delete-records t --before 3", 0)
	sh.Expect("consume -t t -g g -e", 3, "offsets 1 to 2 were deleted", "1 record read")
	sh.Expect("consume -t t -e", 0, "!warning")
	sh.Expect("consume -t t -p 0 --offset 1 -n 1", 3, "before the start", "!were deleted")
}
