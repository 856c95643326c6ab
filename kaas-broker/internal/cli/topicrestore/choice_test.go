package topicrestore

import (
	"testing"
	"time"
)

func TestDigitsMayBeAnIDOrADate(t *testing.T) {
	day := time.Date(2026, 12, 31, 0, 0, 0, 0, time.UTC)
	for text, want := range map[string]Choice{
		"20261231":         {id: "20261231", before: day},
		"20261231000000":   {id: "20261231000000", before: day},
		"1798675200000":    {id: "1798675200000", before: day},
		"2026-12-31 00:00": {before: day},
		"12345678":         {id: "12345678"},
		"1234567d":         {id: "1234567d"},
		"1234567812345678": {id: "1234567812345678"},
	} {
		if got, err := ParseChoice(text, "", day); err != nil || got.id != want.id || !got.before.Equal(want.before) {
			t.Errorf("%s: got %+v and %v", text, got, err)
		}
	}
}
