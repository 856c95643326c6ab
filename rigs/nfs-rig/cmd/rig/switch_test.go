package main

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestRateDelaysFramesAndDropsOnlyData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &port{rate: 1, out: make(chan frame, 10)}
		for range 6 {
			p.put(make([]byte, 10_000), 0)
		}
		p.put(make([]byte, smallFrame), 0)
		for _, want := range []int64{10, 20, 30, 40, 41} {
			if got := time.Until((<-p.out).due); got.Milliseconds() != want {
				t.Errorf("a frame is due in %v, want %d ms", got, want)
			}
		}
	})
}
