package batch_test

import (
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// BenchmarkGzipCPU reports the CPU time that checking the records of gzip batches takes, for each GB
// before compression and relative to zstd. The codecs alternate, so the ratio holds on a busy machine.
func BenchmarkGzipCPU(b *testing.B) {
	for name, count := range map[string]int64{"16KiB": 75, "1MB": 4700} {
		b.Run(name, func(b *testing.B) {
			random, rules, size := rand.New(rand.NewPCG(1, 1)), batch.DefaultRules(), 0
			rules.AlwaysDecompress = true
			sent, spent := map[batch.Compression][]batch.Batch{}, map[batch.Compression]time.Duration{}
			for size < 2<<20 {
				plain := events(b, random, count)
				size += len(plain)
				for _, codec := range []batch.Compression{batch.Gzip, batch.Zstd} {
					sent[codec] = append(sent[codec], compressed(b, codec, plain))
				}
			}
			for b.Loop() {
				for codec, batches := range sent {
					began := cpuTime(b)
					for _, one := range batches {
						if _, err := batch.Validate(one, rules, nil); err != nil {
							b.Fatal(err)
						}
					}
					spent[codec] += cpuTime(b) - began
				}
			}
			gigabytes := float64(size) * float64(b.N) / 1e9
			b.ReportMetric(spent[batch.Gzip].Seconds()/gigabytes, "cpu-s/GB")
			b.ReportMetric(spent[batch.Gzip].Seconds()/spent[batch.Zstd].Seconds(), "gzip/zstd")
		})
	}
}

// cpuTime is the user and system time of this process.
func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
