package admin

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/units"
)

// ErrNoTime is the error of ParseTime for a text that does not resemble a time.
var ErrNoTime = errors.New("want an age such as 15m or 7d, a time such as 2030-01-31 or 2030-01-31T12:00:00Z, or milliseconds since 1970")

var (
	// digitsOnly is a date without punctuation. As milliseconds it would be before 1977 or after 2500.
	digitsOnly = regexp.MustCompile(`^((?:19|20)\d{6})(?:(\d{4})(?:(\d\d)(\d{3})?)?)?$`)
	dateTime   = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(\d{4})(?:[-/.](\d\d?|[a-z]{3,})[-/.](\d\d?)|(\d\d)(\d\d))` +
			`(?:(?:,? |[T_-])(\d\d?)(?::?(\d\d)(?::?(\d\d)(?:[.,](\d+))?)?)?(?: ?([ap]m)\b)?)? ?(\D.*)?$`)
	})
	// monthNames are the dates of HTTP, of people, and of date(1).
	monthNames = []*regexp.Regexp{
		regexp.MustCompile(`(?i)^(?:[a-z]+,? )?(?P<d>\d\d?)\.?[ -](?P<m>[a-z]{3,})\.?[ -](?P<y>\d{4})(?P<rest>.*)$`),
		regexp.MustCompile(`(?i)^(?:[a-z]+,? )?(?P<m>[a-z]{3,})\.? (?P<d>\d\d?),? (?P<y>\d{4})(?P<rest>.*)$`),
		regexp.MustCompile(`(?i)^[a-z]+ (?P<m>[a-z]{3}) (?P<d>\d\d?)(?P<rest> .*) (?P<y>\d{4})$`),
	}
	yearLast = regexp.MustCompile(`^\d\d?[-/.]\d\d?[-/.]\d\d`)
	// zoneOffset may be followed by the zone's name, as Go, Java and JavaScript print it.
	zoneOffset = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(?:(?:Z|UTC|GMT)|(?:UTC|GMT)? ?([+-])([01]?\d|2[0-3])(?::?([0-5]\d))?)(?: [a-z]+| ?\[.+\]| \(.+\))?$`)
	})
)

// ParseTime reads the value of each flag that takes a point in time: an age, milliseconds since
// 1970, or a date with an optional time of day and zone, which is UTC by default. It refuses what
// has two meanings.
func ParseTime(text string, now time.Time) (time.Time, error) {
	text = strings.Join(strings.Fields(strings.ReplaceAll(text, "\u2212", "-")), " ")
	if millis, err := strconv.ParseUint(text, 10, 63); err == nil && !digitsOnly.MatchString(text) {
		return parseMillis(int64(millis), now)
	}
	if ago, err := units.Duration(strings.TrimSuffix(text, " ago")); err == nil {
		return now.Add(-ago), nil
	}
	at, err := parseDate(text)
	if epoch := time.Unix(0, 0); err == nil && at.Before(epoch) { // callers take the zero time for none
		return epoch, nil
	}
	return at, err
}

func parseMillis(millis int64, now time.Time) (time.Time, error) {
	at := time.UnixMilli(millis)
	if meant := unixTime(millis, now); meant.After(at) {
		return time.Time{}, fmt.Errorf("this looks like seconds, but a number means milliseconds since 1970: write %s", meant.Format(time.RFC3339))
	}
	if hour, err := time.Parse("2006010215", strconv.FormatInt(millis, 10)); err == nil {
		return time.Time{}, fmt.Errorf("a number means milliseconds since 1970: for that hour, write %s", hour.Format("2006-01-02T15"))
	}
	if millis > 0 && at.UTC().Year() == 1970 {
		return time.Time{}, errors.New("an age needs a unit, such as 15m or 7d: a number means milliseconds since 1970")
	}
	return at, nil
}

// unixTime is the time between 2020 and a year from now that a number may stand for: as a date
// without punctuation, or as seconds, milliseconds, microseconds or nanoseconds. It is zero if
// there is none.
func unixTime(number int64, now time.Time) time.Time {
	date, _ := parseDate(strconv.FormatInt(number, 10))
	for _, at := range []time.Time{date, time.Unix(min(number, 1<<40), 0), time.UnixMilli(number), time.UnixMicro(number), time.Unix(0, number)} {
		if at.UTC().Year() >= 2020 && !at.After(now.AddDate(1, 0, 0)) {
			return at.UTC()
		}
	}
	return time.Time{}
}

func parseDate(text string) (time.Time, error) {
	if m := digitsOnly.FindStringSubmatch(text); m != nil {
		text = m[1] + "T" + cmp.Or(m[2], "0000") + cmp.Or(m[3], "00") + "." + cmp.Or(m[4], "0")
	}
	for _, form := range monthNames {
		text = form.ReplaceAllString(text, "${y}-${m}-${d}${rest}")
	}
	m := dateTime().FindStringSubmatch(text)
	switch {
	case m == nil && yearLast.MatchString(text):
		return time.Time{}, errors.New("the order of day, month and year is ambiguous: write the year first, as in 2030-01-31")
	case m == nil:
		return time.Time{}, ErrNoTime
	}
	month, hour := cmp.Or(m[2], m[4]), cmp.Or(m[6], "0")
	layout := "2006 1 2 15:04:05"
	if len(month) == len("Jan") {
		layout = strings.Replace(layout, " 1 ", " Jan ", 1)
	} else if len(month) > len("Jan") {
		layout = strings.Replace(layout, " 1 ", " January ", 1)
	}
	if m[10] != "" {
		layout = strings.Replace(layout, "15:04:05", "3:04:05PM", 1)
	}
	wall, err := time.Parse(layout, fmt.Sprintf("%s %s %s %s:%s:%s.%s%s",
		m[1], month, cmp.Or(m[3], m[5]), hour, cmp.Or(m[7], "00"), cmp.Or(m[8], "00"), cmp.Or(m[9], "0"), strings.ToUpper(m[10])))
	if err != nil {
		return time.Time{}, errors.New("there is no such date or time: write year, month and day, as in 2030-01-31T12:00:00Z")
	}
	return inZone(wall, cmp.Or(m[11], "Z"))
}

// inZone returns the time at which the clocks of a zone show wall, which is in UTC.
func inZone(wall time.Time, zone string) (time.Time, error) {
	if m := zoneOffset().FindStringSubmatch(zone); m != nil {
		offset, err := time.ParseDuration(m[1] + cmp.Or(m[2], "0") + "h" + cmp.Or(m[3], "0") + "m")
		return wall.Add(-offset), err
	}
	const advice = "write an offset such as +01:00, or Z for UTC"
	location, err := time.LoadLocation(zone)
	if err != nil || !strings.Contains(zone, "/") { // abbreviations such as CST have several meanings
		return time.Time{}, fmt.Errorf("the zone %q is unknown or ambiguous: %s", zone, advice)
	}
	var times []time.Time
	for _, days := range []int{-1, 1} {
		_, offset := wall.AddDate(0, 0, days).In(location).Zone()
		at := wall.Add(-time.Duration(offset) * time.Second)
		if _, actual := at.In(location).Zone(); actual == offset {
			times = append(times, at)
		}
	}
	if times = slices.CompactFunc(times, time.Time.Equal); len(times) != 1 {
		return time.Time{}, fmt.Errorf("the clocks of %s skip or repeat this time: %s", zone, advice)
	}
	return times[0], nil
}
