package batch_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/pierrec/lz4/v4"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// BenchmarkValidateCPU reports the CPU time that validation takes for each GB of JSON events before
// compression, which holds on a busy machine too.
func BenchmarkValidateCPU(b *testing.B) {
	variants := map[string]encoding{
		"snappy-raw": {batch.Snappy, func(records []byte) []byte { return s2.EncodeSnappy(nil, records) }},
		"lz4-checksum": {batch.Lz4, func(records []byte) []byte {
			var out bytes.Buffer
			w := lz4.NewWriter(&out)
			if err := errors.Join(second(w.Write(records)), w.Close()); err != nil {
				b.Fatal(err)
			}
			return out.Bytes()
		}},
	}
	for _, codec := range codecs {
		variants[codec.String()] = encoding{codec, func(records []byte) []byte { return compress(b, codec, records) }}
	}
	for name, e := range variants {
		for _, count := range []int32{75, 4700} {
			b.Run(fmt.Sprintf("%s/%d", name, count), func(b *testing.B) { benchmarkCPU(b, e, count) })
		}
	}
}

func benchmarkCPU(b *testing.B, e encoding, count int32) {
	random := rand.New(rand.NewPCG(1, 1))
	var sent []batch.Batch
	size := 0
	for size < 2<<20 {
		records := events(b, random, int64(count))[batch.HeaderSize:]
		size += len(records)
		sent = append(sent, withPayload(b, e.codec, count, e.encode(records)))
	}
	rules := batch.DefaultRules()
	began := cpuTime(b)
	for b.Loop() {
		for _, one := range sent {
			if _, err := batch.Validate(one, rules, nil); err != nil {
				b.Fatal(err)
			}
		}
	}
	gigabytes := float64(size) * float64(b.N) / 1e9
	b.ReportMetric((cpuTime(b)-began).Seconds()/gigabytes, "cpu-s/GB")
}

// cpuTime is the user and system time of this process.
func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
