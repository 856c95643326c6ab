package admin_test

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func TestParseTime(t *testing.T) {
	now := time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC)
	for want, texts := range map[string][]string{
		"2026-12-31T02:00:00Z": {
			"10h", "10h ago", "1798682400000", "20261231020000", "202612310200", "20261231T020000Z", "20261231-020000", "20261231_0200",
			"2026-12-31T02:00:00Z", "2026-12-31t02:00:00z", "2026-12-31 02:00", " 2026-12-31\u00a0 2:00\r", "2026-12-31T02", "2026/12/31 02:00:00",
			"2026.12.31 2:00 AM", "2026-12-31 2am", "2026-12-31 02:00 UTC", "2026-12-31 03:00 +0100", "2026-12-31T03:00:00+0100", "2026-12-31 03:00+01",
			"2026-12-31T07:30+05:30", "2026-12-30 9:00 pm \u221205:00", "2026-12-31 03:00 UTC+1", "2026-12-31 03:00:00 +0100 CET", "20261231T030000+0100",
			"2026-12-31T03:00+01:00[Europe/Berlin]", "2026-12-31 03:00 Europe/Berlin", "2026-12-30 21:00 America/New_York",
			"Thu, 31 Dec 2026 02:00:00 GMT", "Thu Dec 31 02:00:00 UTC 2026", "Thu Dec 31 02:00:00 AM UTC 2026", "December 31, 2026, 2:00 AM",
			"31-DEC-2026 02:00", "Thu Dec 31 2026 03:00:00 GMT+0100 (Central European Standard Time)",
		},
		"2026-12-31T02:00:00.123Z": {"2026-12-31 02:00:00,123", "2026-12-31T02:00:00.123000000000Z", "20261231020000123"},
		"2026-01-02T00:00:00Z":     {"2026-01-02", "2026-1-2", "20260102", "2 Jan 2026", "2026-01-02Z", "2026-01-02 12:00 am"},
		"2026-01-01T23:00:00Z":     {"2026-01-02+01:00", "2026-01-02 +0100"},
		"1970-01-01T00:00:00Z":     {"0", "0001-01-01"},
	} {
		for _, text := range texts {
			if at, err := admin.ParseTime(text, now); err != nil || at.UTC().Format(time.RFC3339Nano) != want {
				t.Errorf("%q: got %v and %v, want %s", text, at.UTC(), err, want)
			}
		}
	}
	for want, texts := range map[string][]string{
		"write the year first": {"01/02/2026", "31.12.2026 02:00", "1-2-26"},
		"no such date":         {"2026-02-30", "20261331020000", "2026-31-12", "2026-12-31 25:00", "2026-12-31 14:00 pm", "31 Dez 2026"},
		"unknown or ambiguous": {"2026-12-31 02:00 CST", "2026-12-31 02:00 CET", "2026-12-31 02:00 +2500", "2026-12-31 02:00 Local", "2026-12-31 02.30"},
		"skip or repeat":       {"2026-03-29 02:30 Europe/Berlin", "2026-10-25 02:30 Europe/Berlin"},
		"looks like seconds":   {"1798682400"},
		"needs a unit":         {"15", "261231"},
		"write 2026-12-31T02":  {"2026123102"},
		"want an age":          {"", "-1h", "02:00", "2026-12", "+0100"},
	} {
		for _, text := range texts {
			if at, err := admin.ParseTime(text, now); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got %v and %v, want %q", text, at, err, want)
			}
		}
	}
}
