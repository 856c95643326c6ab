package cli_test

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
)

func TestConsumeReadsAddedPartitionsWhole(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{"", "--from-beginning", "--since 1h", "--last 1", "-g g"} {
		t.Run(flags, func(t *testing.T) {
			t.Parallel()
			b, sh := startForGroups(t)
			b.CreateTopic("t", 1, nil)
			fetching := make(chan struct{})
			signal := sync.OnceFunc(func() { close(fetching) })
			b.InterceptFunc(func(request kmsg.Request) (none brokertest.Action) {
				if request.Key() == kmsg.Fetch.Int16() {
					signal()
				}
				return none
			})
			read := make(chan string)
			go func() { read <- sh.Run("consume -t t -n 2 --timeout-ms 60000 " + flags).Stdout }()
			<-fetching
			sh.Expect("topics alter t -p 2", 0)
			sh.Await("produce -t t -p 1 a b", 0)
			if got := <-read; got != "a\nb\n" {
				t.Errorf("read %q", got)
			}
		})
	}
}

func TestGroupReadsAPartitionAddedBetweenRuns(t *testing.T) {
	t.Parallel()
	_, sh := startForGroups(t)
	sh.Expect("produce -t t old", 0)
	sh.Expect("consume -t t -g g --timeout-ms 1", 0, "0 records read")
	sh.Expect("topics alter t -p 2", 0)
	sh.Await("produce -t t -p 1 new", 0)
	expectValues(t, sh, "-g g -n 1 --timeout-ms 20000", "new")
}

func TestConsumeWaitsForAShortTransaction(t *testing.T) {
	t.Parallel()
	b, sh := startForGroups(t)
	b.CreateTopic("t", 1, nil)
	client := producer(t, b, kgo.TransactionalID("id"), kgo.TransactionTimeout(10*time.Minute))
	must.Succeed(t, client.BeginTransaction())
	must.Succeed(t, client.ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr())
	sh.Expect("produce -t t b", 0)
	var looks atomic.Int32
	b.InterceptFunc(func(request kmsg.Request) (none brokertest.Action) {
		if list, is := request.(*kmsg.ListOffsetsRequest); is && list.IsolationLevel == 1 && looks.Add(1) == 2 {
			if err := client.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
				t.Error(err)
			}
		}
		return none
	})
	// On a busy machine the wait can end first, but never in silence.
	r := sh.Run("consume -t t -e")
	if whole := r.Stdout == "a\nb\n"; whole == strings.Contains(r.Stderr, "a transaction is open") || whole != (r.Code == 0) {
		t.Errorf("%+v", r)
	}
}

func TestInterruptedCopyIsNotSilent(t *testing.T) {
	t.Parallel()
	b, sh := startForGroups(t)
	sh.Expect("produce -t t a", 0)
	ctx, interrupt := context.WithCancel(t.Context())
	b.InterceptFunc(func(request kmsg.Request) (none brokertest.Action) {
		if request.Key() == kmsg.Fetch.Int16() {
			interrupt()
			return brokertest.Fail(kerr.NotLeaderForPartition.Code)
		}
		return none
	})
	var stdout, stderr strings.Builder
	code := cli.Run(strings.Fields("consume -t t -e"), cli.Process{Context: ctx, Environ: sh.Environ, Stdout: &stdout, Stderr: &stderr})
	if code != 3 || !strings.Contains(stderr.String(), "stopped before the end") {
		t.Errorf("it exits with %d, and says %q", code, &stderr)
	}
}

func TestDashIsStandardInput(t *testing.T) {
	t.Parallel()
	_, sh := startForGroups(t)
	sh.Stdin = "b\n-\n"
	sh.Expect("produce -t t a - c", 0, "4 records written")
	sh.Stdin = `{"key":"k","value":"d"}`
	sh.Expect("produce -t t --input json -", 0, "1 record written")
	sh.Stdin = "k\te\n\n"
	sh.Expect("produce -t t --property parse.key=true -", 0, "1 record written")
	sh.Stdin = "f\ng\n"
	sh.Expect("produce -t t /dev/stdin", 0, "2 records written")
	if got := sh.Expect("consume -t t -e", 0).Stdout; got != "a\nb\n-\nc\nd\ne\nf\ng\n" {
		t.Errorf("read %q", got)
	}
}
