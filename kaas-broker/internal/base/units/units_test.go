package units_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/units"
)

func long(name string) configdef.Definition {
	return configdef.Definition{Name: name, Type: configdef.TypeLong}
}

func TestExpand(t *testing.T) {
	for setting, want := range map[string]string{
		"retention.ms=7d":                    "604800000",
		"retention.ms= 1d 12h ":              "129600000",
		"retention.ms=1.1s":                  "1100",
		"retention.ms=0d":                    "0",
		"retention.ms=36500000d":             "3153600000000000", // more than a time.Duration holds
		"quota.window.size.seconds=2m":       "120",
		"offsets.retention.minutes=1.5h":     "90",
		"log.retention.hours=7d":             "168",
		"segment.bytes=256MiB":               "268435456",
		"segment.bytes=1.5 gb":               "1500000000",
		"segment.bytes=1Gi":                  "1073741824",
		"offsets.load.buffer.size=5kB":       "5000",
		"producer_byte_rate=1KiB":            "1024",
		"kaas.move.bytes.per.second=1MB":     "1000000",
		"retention.ms=9223372036854775807ms": "9223372036854775807",
		// These are for the key's own parser.
		"retention.ms=-1":    "-1",
		"retention.ms= +07 ": " +07 ",
		"retention.ms=never": "never",
		"retention.ms=":      "",
		"segment.bytes=1e6":  "1e6",
		"group.max.size=1kB": "1kB",
	} {
		name, value, _ := strings.Cut(setting, "=")
		if got, err := units.Expand(long(name), value); got != want || err != nil {
			t.Errorf("%s is %q, %v; want %q", setting, got, err, want)
		}
	}
	if got, err := units.Expand(configdef.Definition{Name: "a.seconds", Type: configdef.TypeString}, "5m"); got != "5m" || err != nil {
		t.Errorf("a text became %q, %v", got, err)
	}
}

func TestExpandRefuses(t *testing.T) {
	for setting, want := range map[string]string{
		"retention.ms=1GiB":                  "known unit; write milliseconds, or a number with ms, s, m, h or d",
		"retention.ms=7M":                    "known unit",
		"retention.ms=7 days":                "known unit",
		"retention.ms=1h30":                  "known unit",
		"retention.ms=1,5h":                  "known unit",
		"retention.ms=1e3s":                  "known unit",
		"retention.ms=-1d":                   "negative",
		"retention.ms=0.5ms":                 "whole number of milliseconds",
		"retention.ms=9223372036854775808ms": "no more than 9223372036854775807 milliseconds",
		"log.retention.hours=90m":            "whole number of hours",
		"segment.bytes=7M":                   "KiB, MiB",
		"segment.bytes=7d":                   "KiB, MiB",
		"segment.bytes=1GB1MB":               "known unit",
		"segment.bytes=1.1KiB":               "whole number of bytes",
	} {
		name, value, _ := strings.Cut(setting, "=")
		if got, err := units.Expand(long(name), value); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s is %q, %v; want %q", setting, got, err, want)
		}
	}
}

func TestDuration(t *testing.T) {
	if got, err := units.Duration("1.5d30m"); got != 36*time.Hour+30*time.Minute || err != nil {
		t.Errorf("%v, %v", got, err)
	}
	for _, text := range []string{"", "7", "-1d", "+1d", "1dd", "106752d"} {
		if got, err := units.Duration(text); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}

func FuzzExpand(f *testing.F) {
	f.Add("1d12.5h")
	f.Add(".5 s")
	f.Add("5.s")
	f.Fuzz(func(t *testing.T, value string) {
		got, err := units.Expand(long("retention.ms"), value)
		if _, invalid := strconv.ParseUint(got, 10, 63); err == nil && got != value && invalid != nil {
			t.Errorf("%q became %q", value, got)
		}
	})
}
