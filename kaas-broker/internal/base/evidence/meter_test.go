package evidence_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
)

func TestMeter(t *testing.T) {
	const s = time.Second
	for name, tc := range map[string]struct {
		times           int
		on, off, after  time.Duration
		lost, recurring time.Duration
	}{
		"one outage, while it lasts":  {1, 20 * s, 0, 0, 20 * s, 0},
		"one outage, when it is over": {1, 20 * s, 0, 2 * s, 0, 0},
		"short waits add up":          {30, s / 5, 4 * s / 5, 0, 6 * s, 0},
		"outages recur":               {4, 3 * s, 7 * s, time.Minute, 9 * s, 9 * s},
		"they leave the window":       {4, 3 * s, 7 * s, 281 * s, 3 * s, 3 * s},
		"only the window counts":      {1, time.Hour, 0, 0, 5 * time.Minute, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var m evidence.Meter
			for range tc.times {
				time.Sleep(tc.off)
				began := time.Now()
				for range 2 { // a wait is reported while it grows
					time.Sleep(tc.on / 2)
					m.Add(began)
				}
			}
			time.Sleep(tc.after)
			if r := m.Read(); r.Lost.Round(time.Millisecond) != tc.lost || r.Recurring != tc.recurring {
				t.Errorf("%s: %+v", name, r)
			}
		})
	}
}

func TestOutagesOfSecondsAreAcuteWhenTheyRecur(t *testing.T) {
	const s = time.Second
	for name, tc := range map[string]struct {
		outages []time.Duration
		after   time.Duration
		acute   bool
	}{
		"one outage":                    {[]time.Duration{20 * s}, 2 * s, false},
		"one outage and a short wait":   {[]time.Duration{20 * s, s}, 2 * s, false},
		"short waits":                   {[]time.Duration{s, s, s, s}, 2 * s, false},
		"two outages":                   {[]time.Duration{3 * s, 5 * s}, 2 * s, true},
		"two outages, the longer first": {[]time.Duration{5 * s, 3 * s}, 0, true},
		"two outages, a minute ago":     {[]time.Duration{5 * s, 5 * s}, time.Minute, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var m evidence.Meter
			for _, outage := range tc.outages {
				time.Sleep(20 * s)
				m.Add(time.Now().Add(-outage))
			}
			time.Sleep(tc.after)
			if r := m.Read(); r.Acute() != tc.acute {
				t.Errorf("%s: acute is %v: %+v", name, !tc.acute, r)
			}
		})
	}
}
