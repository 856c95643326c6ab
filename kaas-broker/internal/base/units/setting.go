package units

// scripts/generate-crds.sh copies this file for KafkaTopics, so it imports only the standard library.

import (
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// dimension is time or size.
type dimension struct {
	// factor returns a unit in nanoseconds or bytes, and 0 for an unknown one.
	factor func(unit string) int64
	// sums allows several terms, as in 1d12h.
	sums     bool
	accepted string
}

var (
	durations = dimension{durationFactor, true, "ms, s, m, h or d, such as 7d or 1h30m"}
	sizes     = dimension{sizeFactor, false, "B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB"}
)

// durationFactor is case-sensitive, because M could mean months.
func durationFactor(unit string) int64 {
	return int64(map[string]time.Duration{
		"ns": time.Nanosecond, "us": time.Microsecond, "ms": time.Millisecond,
		"s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
	}[unit])
}

// sizeFactor knows no bare K, M or G, which are decimal in Kubernetes and binary in Java.
func sizeFactor(unit string) int64 {
	return map[string]int64{
		"b": 1, "kb": 1e3, "mb": 1e6, "gb": 1e9, "tb": 1e12,
		"kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40,
		"ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40,
	}[strings.ToLower(unit)]
}

var term = regexp.MustCompile(`^(\d{1,30}(?:\.\d{0,30})?|\.\d{1,30}) ?([a-zA-Z]+) ?`)

// parse returns the exact number of nanoseconds or bytes, and nil if text is not such a quantity.
func (d dimension) parse(text string) *big.Rat {
	sum := new(big.Rat)
	for {
		match := term.FindStringSubmatch(text)
		if match == nil || d.factor(match[2]) == 0 {
			return nil
		}
		number, _ := new(big.Rat).SetString(match[1]) // term admits only decimals
		sum.Add(sum, number.Mul(number, big.NewRat(d.factor(match[2]), 1)))
		if text = text[len(match[0]):]; text == "" {
			return sum
		}
		if !d.sums {
			return nil
		}
	}
}

// settingUnits tell the unit of a setting from the end of its name.
var settingUnits = []struct {
	ending *regexp.Regexp
	dimension
	unit, name string
}{
	{regexp.MustCompile(`\.ms$`), durations, "ms", "milliseconds"},
	{regexp.MustCompile(`\.(seconds|secs)$`), durations, "s", "seconds"},
	{regexp.MustCompile(`\.minutes$`), durations, "m", "minutes"},
	{regexp.MustCompile(`\.hours$`), durations, "h", "hours"},
	{regexp.MustCompile(`\.bytes(\.between\.snapshots)?$|\.(buffer|receive)\.size$`), sizes, "B", "bytes"},
	{regexp.MustCompile(`(\.bytes\.per\.second|\.throttled\.rate|_byte_rate)$`), sizes, "B", "bytes per second"},
}

// Plain returns a value that has a unit as a plain number in the unit of its setting, which may be no
// more than most. It returns all else unchanged, for the setting's own parser: plain numbers, words,
// and the values of settings that are neither a duration nor a size.
func Plain(setting, value string, most int64) (string, error) {
	text := strings.TrimSpace(value)
	if _, err := strconv.ParseFloat(text, 64); err == nil || strings.IndexAny(text, "+-.0123456789") != 0 {
		return value, nil
	}
	for _, u := range settingUnits {
		if !u.ending.MatchString(setting) {
			continue
		}
		var reason string
		switch number := u.parse(strings.TrimPrefix(text, "-")); {
		case number == nil:
			reason = "Not a number with a known unit"
		case text[0] == '-':
			reason = "A negative value takes no unit"
		case !number.Quo(number, big.NewRat(u.factor(u.unit), 1)).IsInt():
			reason = "Not a whole number of " + u.name
		case number.Cmp(big.NewRat(most, 1)) > 0:
			reason = fmt.Sprintf("Value must be no more than %d %s", most, u.name)
		default:
			return number.Num().String(), nil
		}
		return "", fmt.Errorf("%s; write %s, or a number with %s", reason, u.name, u.accepted)
	}
	return value, nil
}
