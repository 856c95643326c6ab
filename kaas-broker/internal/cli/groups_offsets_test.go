package cli_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestMissingACLsLeaveDashesAndOffsets(t *testing.T) {
	t.Parallel()
	_, sh := startForGroups(t, brokertest.Config("authorizer.class.name", config.StandardAuthorizer), brokertest.Config("allow.everyone.if.no.acl.found", "true"))
	sh.Expect("produce -t open a", 0)
	sh.Expect("produce -t secret a", 0)
	sh.Expect("groups reset-offsets g -t open -t secret --to earliest", 0)
	sh.Expect("topics list", 0, "SIZE open 1 1 69B secret 1 1 69B")
	sh.Expect("topics describe open", 0, " 0 1 69B")
	sh.Expect("acls create User:ANONYMOUS --allow 'describe topic secret'", 0)
	sh.Expect("acls create ada --allow 'describe cluster'", 0)

	sh.Await("topics list", 0, "SIZE open 1 1 - secret 1 1 -")
	sh.Expect("topics describe open", 0, " 0 1 -")
	sh.Expect("groups describe g --behind", 0, "s secret 0 0 1 1 - - - 0 -")
	sh.Stdin = "open,0,1\nsecret,0,1"
	sh.Expect("groups reset-offsets g --from-file -", 1, "Read on the topic")
	sh.Expect("groups delete-offsets g -t open -t secret", 1, "Read on the topic")
	sh.Expect("groups describe g", 0, "open 0 0 1 1")
}

func TestBehindSkipsReadRecordsAndMarkers(t *testing.T) {
	t.Parallel()
	b, sh := startForGroups(t)
	sh.Expect("topics create t", 0)
	client := producer(t, b, kgo.TransactionalID("tx"))
	aged := func(hours int) *kgo.Record {
		return &kgo.Record{Value: make([]byte, 100_000), Timestamp: time.Now().Add(-time.Duration(hours) * time.Hour)}
	}
	for _, records := range [][]*kgo.Record{{aged(5), aged(4)}, {aged(3)}} {
		must.Succeed(t, client.BeginTransaction())
		must.Succeed(t, client.ProduceSync(t.Context(), records...).FirstErr())
		must.Succeed(t, client.EndTransaction(t.Context(), kgo.TryCommit))
	}
	sh.Await("topics describe t -o json", 0, `"endOffset": 5`)
	for offset, want := range map[string]string{"0": "5h", "1": "4h", "2": "3h", "4": "0s", "5": "0s"} {
		sh.Expect("groups reset-offsets g -t t --to "+offset, 0)
		sh.Expect("groups describe g --behind", 0, "- - - 0 "+want)
	}
}

func TestSavedOffsetsOfAShareGroup(t *testing.T) {
	t.Parallel()
	_, sh := startForGroups(t)
	sh.Expect("produce -t jobs a b", 0)
	sh.Expect("groups reset-offsets workers --share -t jobs --to 1", 0)
	sh.Stdin = sh.Expect("groups describe workers -o json", 0).Stdout
	sh.Expect("groups delete-offsets workers -t jobs:0", 1, "whole topic")
	sh.Expect("groups delete-offsets workers -t jobs", 0, "jobs-0: 1, removed")
	sh.Expect("groups describe workers", 0, "!jobs")
	sh.Expect("groups delete workers", 0)
	sh.Expect("groups reset-offsets workers --from-file -", 0, "created")
	sh.Expect("groups describe workers", 0, "Group type: share", "jobs 0 1 2 1 0")
}
