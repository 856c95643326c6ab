package push_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestRecordsKeepTheirContentAndOffsets(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders")
		w.write("orders", "old")
		w.kaas.do("topics create fresh --partitions 3")
		codecs := []kgo.CompressionCodec{kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression()} // the finalizer of zstd cannot run in virtual time
		for i, codec := range codecs {
			all := records("fresh", numbered(strings.Repeat("v", 100), 20)...)
			for _, r := range all {
				r.Partition, r.Timestamp = int32(i%3), time.Now().Add(-time.Duration(i)*time.Hour)
			}
			all[0].Key, all[1].Key, all[2].Value, all[3].Value = nil, []byte{}, nil, []byte{}
			all[4].Headers = []kgo.RecordHeader{{Key: "h"}, {Key: "h", Value: []byte("x")}}
			must.Succeed(w.t, w.kaas.newClient(kgo.ProducerBatchCompression(codec)).ProduceSync(w.t.Context(), all...).FirstErr())
		}
		w.kaas.write("orders", "a", "b")
		w.push("", 0, "fresh 3 80 0 0 same new topic", "orders 1 2 0 0 same -", "the target is up to date")
		w.wantSame("orders")
		w.wantSame("fresh")

		before := w.kafka.ends("fresh")
		w.push("", 0, "copied 0 records")
		if after := w.kafka.ends("fresh"); after[0] != before[0] {
			w.t.Errorf("a repeated command has moved the end from %v to %v", before, after)
		}
	})
}

// transact leaves 1:a 2:b 7:c, and an end of 11, after one record.
func (s *site) transact(topic string) {
	s.begin(topic, "a", "b")(kgo.TryCommit)
	s.begin(topic, "aborted", "too")(kgo.TryAbort)
	s.begin(topic, "c")(kgo.TryCommit)
	s.begin(topic, "last")(kgo.TryAbort)
}

func TestMarkersFillTheHolesOfTransactions(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders")
		w.write("orders", "old")
		w.kaas.transact("orders")
		before := w.kafka.state()
		w.push("--dry-run", 0, "orders 1 3 7 0 same", "would copy 3 records")
		if after := w.kafka.state(); after != before {
			w.t.Fatalf("a dry run has changed\n%s\nto\n%s", before, after)
		}
		w.push("", 0, "orders 1 3 7 0 same")
		w.kafka.wantLog("orders", "0:old 1:a 2:b 7:c")
		w.wantSame("orders")

		w.kaas.write("orders", "d")
		w.push("", 0, "orders 1 1 0 0 same")
		w.wantSame("orders")
	})
}

func TestNewOffsets(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders plain")
		w.write("orders", "old")
		w.kaas.transact("orders")
		w.kaas.write("plain", "a")
		for _, flags := range []string{"--dry-run", ""} {
			w.push("--new-offsets .* "+flags, 0, "orders 1 3 0 0 new", "plain 1 1 0 0 same", "orders has new offsets", "Streams", "!plain has new")
		}
		w.kafka.wantLog("orders", "0:old 1:a 2:b 3:c")

		w.kaas.write("orders", "d")
		w.refused("", "offset 7 already has offset 3", "--new-offsets")
		w.push("--new-offsets orders", 0, "orders has new offsets")
		w.kafka.wantLog("orders", "0:old 1:a 2:b 3:c 4:d")
	})
}

// A stored offset may point behind the last marker.
func TestAHoleAtTheEndCountsAsNewOffsets(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.begin("orders", "a")(kgo.TryCommit)
		w.push("--new-offsets orders", 0, "orders has new offsets")
	})
}

func TestIdenticalRecordsAreCounted(t *testing.T) {
	for _, flags := range []string{"", "--new-offsets orders"} {
		t.Run(flags, func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.kaas.do("topics create orders")
				w.kaas.begin("orders", "hole")(kgo.TryAbort)
				at := time.Now()
				for _, count := range []int{5, 100, 3} {
					twins := records("orders", slices.Repeat([]string{"twin"}, count)...)
					for _, r := range twins {
						r.Timestamp = at
					}
					w.kaas.send(twins...)
					w.push(flags, 0, fmt.Sprintf("copied %d records", count))
					w.compare("orders", flags == "")
				}
			})
		})
	}
}

func TestRecordsWithoutATimestamp(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders -c retention.ms=-1")
		w.kaas.begin("orders", "hole")(kgo.TryAbort)
		for _, text := range []string{"a", "b"} {
			r := records("orders", text)[0]
			r.Timestamp = time.UnixMilli(-1)
			w.kaas.send(r)
			w.push("--new-offsets orders", 0, "copied 1 record")
		}
		w.compare("orders", false)
	})
}

func TestDivergedLogsAreRefused(t *testing.T) {
	for name, diverge := range map[string]func(w *world){
		"another record at the same offset": func(w *world) { w.kafka.write("orders", "forgotten") },
		"a longer target":                   func(w *world) { w.kafka.write("orders", "x", "y", "z", "w") },
		"a recreated topic": func(w *world) {
			w.kaas.do("topics delete orders", "topics create orders")
			w.kaas.client.PurgeTopicsFromClient("orders")
			w.kaas.write("orders", "old", "a", "b")
		},
		"a new record below the log start": func(w *world) {
			w.kaas.write("orders", "c")
			w.kaas.trim("orders", 3)
			time.Sleep(time.Second)
			w.kafka.write("orders", "forgotten")
		},
		"an empty target beyond the end": func(w *world) {
			w.kafka.write("orders", "x", "y", "z", "w")
			w.kafka.trim("orders", 5)
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.both("topics create orders")
				w.write("orders", "old")
				time.Sleep(time.Second)
				w.kaas.do("topics create innocent")
				w.kaas.write("innocent", "a")
				w.kaas.write("orders", "a", "b")
				diverge(w)
				w.refused("", "orders: partition 0: the logs have diverged", "fresh copy", "destroys all records that only the target has", "nothing was written")
				if !strings.Contains(name, "empty") { // see TestAnEmptiedTarget
					w.refused("--new-offsets .*", "diverged")
				}
				w.push("--exclude-topics orders", 0, "copied 1 record")
			})
		})
	}
}

func TestAbortedRecordsOnTheTargetTakeOffsets(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders")
		w.write("orders", "old")
		w.kaas.write("orders", "a", "b", "c")
		end := w.kafka.begin("orders", "open")
		w.refused("", "the target has an open transaction")
		end(kgo.TryAbort)
		w.refused("", "offset 1 would get offset 3", "--new-offsets")
		w.push("--new-offsets orders", 0, "orders has new offsets")
		w.kafka.wantLog("orders", "0:old 3:a 4:b 5:c")
	})
}

func TestTrimmedLogs(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create gap seam expired")
		w.kaas.do("topics create fresh")
		for _, topic := range []string{"gap", "seam", "expired"} {
			w.write(topic, "old", "older")
			w.kaas.write(topic, "a", "b", "c")
		}
		w.kaas.write("fresh", "a", "b", "c")
		w.kaas.trim("gap", 4)
		w.kaas.trim("seam", 2)
		w.kaas.trim("fresh", 2)
		w.kafka.trim("expired", 2)
		w.push("--accept-gaps expired", 0, "gap-0: kaas has deleted the offsets below 4, and the target had only those below 2", "!seam-0", "!fresh-0",
			"expired-0: the target has deleted the offsets below 2")
		w.kafka.wantLog("gap", "0:old 1:older 4:c")
		w.kafka.wantLog("seam", "0:old 1:older 2:a 3:b 4:c")
		w.kafka.wantLog("expired", "2:a 3:b 4:c")
		w.kafka.wantLog("fresh", "2:c")
	})
}

func TestTooManyMarkers(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.write("orders", append(make([]string, 100_002), "kept")...)
		w.kaas.trim("orders", 100_002)
		w.refused("", "100002 markers for 1 records", "--new-offsets")
		w.kaas.write("orders", "enough")
		w.push("--dry-run", 0, "orders 1 2 100002 0 same", "kafka-go")
		w.push("--new-offsets orders", 0)
		w.kafka.wantLog("orders", "0:kept 1:enough")
	})
}

func TestCompactionHasRemovedTheTargetsLastRecord(t *testing.T) {
	for flags, want := range map[string]string{
		"":                    "1:b=1 2:a=2 3:roll 5:c=2 6:roll=2 7:end",
		"--new-offsets table": "0:b=1 1:a=2 2:roll 3:c=2 4:roll=2 5:end",
	} {
		t.Run(flags, func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.kaas.do("topics create table" + compacted)
				w.kafka.do("topics create table -c kaas.cleanup.paused=true")
				w.kaas.write("table", "a=1", "b=1", "a=2")
				w.kaas.compact("table", "roll")
				w.push(flags, 0, "copied 3 records")
				w.kaas.write("table", "c=1", "c=2", "roll=2")
				w.kaas.compact("table", "end")
				w.kaas.wantLog("table", "1:b=1 2:a=2 5:c=2 6:roll=2 7:end")
				w.push(flags, 0, "copied 3 records")
				w.kafka.wantLog("table", want)

				w.kafka.write("table", "forgotten")
				w.refused(flags, "diverged", "possibly many before it")
			})
		})
	}
}

func TestALostTombstoneNeedsAFreshCopy(t *testing.T) {
	for _, pushed := range []bool{false, true} {
		t.Run(fmt.Sprint("pushed before: ", pushed), func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.both("topics create table -c delete.retention.ms=1000" + compacted)
				w.write("table", "deleted=1", "kept=1")
				if pushed {
					w.kaas.write("table", "pushed")
					w.push("", 0)
				}
				w.kaas.write("table", "deleted=")
				for _, text := range numbered("roll", 4) {
					w.kaas.compact("table", text)
				}
				if first := w.kaas.read("table")[1]; string(first.Key) == "deleted" {
					w.t.Fatal("kaas still has the tombstone")
				}
				w.refused("", "delete.retention.ms", "fresh copy", "destroys all records")
				w.kafka.do("topics delete table")
				w.kafka.client.PurgeTopicsFromClient("table")
				w.push("", 0)
				w.wantSame("table")
			})
		})
	}
}

func TestACopyOfOldRecordsContinuesIfNoKeyWasDeleted(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create table -c delete.retention.ms=1000" + compacted)
		w.kaas.write("table", "a=1")
		w.push("", 0)
		w.kaas.write("table", "b=1", "b=2")
		w.kaas.compact("table", "end")
		w.push("", 0)
		w.kafka.wantLog("table", "0:a=1 2:b=2 3:end")
	})
}

func TestAnOpenTransactionOnKaasIsAwaited(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.write("orders", "a")
		end := w.kaas.begin("orders", "open")
		w.kaas.write("orders", "b")
		result := w.pushBeside(5*time.Minute, "")
		time.Sleep(40 * time.Second)
		w.kafka.wantLog("orders", "0:a")
		end(kgo.TryCommit)
		expect(w.t, <-result, 0, "records: 1 copied, 2 left; waiting for an open transaction in orders-0")
		w.wantSame("orders")
	})
}

func TestLargeRecords(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create large lowered -c max.message.bytes=4000000")
		w.kafka.do("topics create large")
		noise := make([]byte, 3<<20)
		_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
		w.kaas.send(&kgo.Record{Topic: "large", Value: noise}, &kgo.Record{Topic: "lowered", Value: noise})
		// This record fits only because it is compressed, and the small ones do not fit into one
		// batch.
		w.kaas.send(&kgo.Record{Topic: "large", Value: bytes.Repeat([]byte("x"), 6<<20)})
		for i := range 50 {
			w.kaas.send(&kgo.Record{Topic: "lowered", Value: noise[i*2000:][:2000]})
		}
		w.kaas.do("config set -t lowered max.message.bytes=10000")
		w.push("--dry-run", 1, "lowered: partition 0: the record at offset 0 takes", "max.message.bytes", "!large: partition")
		w.push("--timeout 5s", 1, "lowered: partition 0: the record at offset 0 takes", "raise the topic's max.message.bytes")
		w.wantSame("large")

		w.kafka.do("config set -t lowered max.message.bytes=4000000")
		w.push("", 0, "max.message.bytes stays 4000000")
		w.wantSame("lowered")

		w.kaas.do("topics create small -c max.message.bytes=10000")
		for i := range 50 {
			w.kaas.send(&kgo.Record{Topic: "small", Value: noise[i*2000:][:2000]})
		}
		w.push("", 0)
		w.wantSame("small")
	})
}

func TestTieredRecords(t *testing.T) {
	play(t, setup{tiered: true}, func(w *world) {
		w.kaas.do("topics create orders -c remote.storage.enable=true -c local.retention.ms=1000 -c segment.ms=1000")
		w.kaas.write("orders", "first")
		w.kaas.transact("orders")
		w.kaas.compact("orders", "local")
		time.Sleep(3 * time.Minute)
		local, err := w.kaas.admin.ListLocalLogStartOffsets(w.t.Context(), "orders")
		if must.Succeed(w.t, err); local["orders"][0].Offset == 0 {
			w.t.Fatal("all records are still local")
		}
		w.push("", 0, "!remote.storage.enable")
		w.wantSame("orders")
	})
}
