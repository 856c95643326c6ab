package statuspage

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// settingSources are where a topic's value can come from, in order of precedence.
var settingSources = []string{"topic", "broker", "default"}

const noLimit = "no limit"

type settingRow struct {
	Name   string  `json:"name"`
	Value  *string `json:"value"` // shortened if it is long; nil: none, or sensitive
	Source string  `json:"source"`
	Doc    string  `json:"doc"`
	// Readable is a duration or a size with its unit, and empty for other settings.
	Readable string `json:"readable,omitempty"`
}

var settingColumns = columns[settingRow]{
	text:     func(r settingRow) string { return r.Name },
	tiebreak: by(func(r settingRow) string { return r.Name }),
	orders: map[string]func(a, b settingRow) int{
		"name":   by(func(r settingRow) string { return r.Name }),
		"source": by(func(r settingRow) int { return slices.Index(settingSources, r.Source) }),
	},
}

// settingRows lists what DescribeConfigs returns for a topic on this broker.
func (s *snapshot) settingRows(topic string) []settingRow {
	i, found := s.topicAt[topic]
	if !found {
		return nil
	}
	var rows []settingRow
	for _, entry := range topicconfig.Describe(s.metadata.Defaults, s.metadata.Topics[i].Overrides, nil) {
		rows = append(rows, settingRowOf(entry))
	}
	return rows
}

type topicHeading struct {
	topicRow

	Retention string `json:"retention"`
}

// topicHeading returns nil for a topic that does not exist.
func (s *snapshot) topicHeading(name string) *topicHeading {
	i, found := s.topicAt[name]
	if !found {
		return nil
	}
	return &topicHeading{s.topics.rows[i], retention(s.settingRows(name))}
}

// retention says in a few words which records a topic keeps.
func retention(settings []settingRow) string {
	values := map[string]string{}
	for _, row := range settings {
		values[row.Name] = *cmp.Or(row.Value, new(""))
	}
	var limits, facts []string
	for _, limit := range [][3]string{{"retention.ms", " ms", ""}, {"retention.bytes", " B", " per partition"}} {
		value := values[limit[0]]
		if text := readable(limit[0], value); text != noLimit && !strings.HasPrefix(value, "-") {
			limits = append(limits, cmp.Or(text, value+limit[1])+limit[2])
		}
	}
	if strings.Contains(values["cleanup.policy"], "compact") {
		facts = append(facts, "compacted")
	}
	if strings.Contains(values["cleanup.policy"], "delete") && len(limits) > 0 {
		facts = append(facts, "retention "+strings.Join(limits, " or "))
	}
	if strings.EqualFold(values[topicconfig.CleanupPaused], "true") {
		facts = append(facts, "cleanup paused")
	}
	return cmp.Or(strings.Join(facts, ", "), "unlimited retention")
}

func settingRowOf(entry configdef.Entry) settingRow {
	row := settingRow{Name: entry.Name, Source: "default", Doc: entry.Doc}
	if entry.Value != nil && !entry.Sensitive {
		row.Value, row.Readable = new(displayName(*entry.Value)), readable(entry.Name, *entry.Value)
	}
	// Like Kafka, Describe calls a value a default if it comes from a broker key in hours or minutes.
	if key, _ := topicconfig.Lookup(entry.Name); entry.Source == configdef.SourceDynamicTopic {
		row.Source = "topic"
	} else if entry.Source != configdef.SourceDefault || entry.Value != nil && *entry.Value != key.Default {
		row.Source = "broker"
	}
	return row
}

// readable writes a number in the largest unit that fits, such as "7 days" or "1.5 GiB".
func readable(name, value string) string {
	type unit struct {
		size float64
		name string
	}
	var units []unit
	if strings.HasSuffix(name, ".ms") {
		units = []unit{{24 * 3600e3, "days"}, {3600e3, "hours"}, {60e3, "minutes"}, {1e3, "seconds"}}
	} else if strings.HasSuffix(name, ".bytes") {
		units = []unit{{1 << 40, "TiB"}, {1 << 30, "GiB"}, {1 << 20, "MiB"}, {1 << 10, "KiB"}}
	}
	number, _ := strconv.ParseInt(value, 10, 64)
	if units != nil && number == math.MaxInt64 || number == -1 && strings.Contains(name, "retention.") {
		return noLimit
	}
	for _, u := range units {
		exact := float64(number) / u.size
		if exact < 1 {
			continue
		}
		rounded, about := math.Round(10*exact)/10, ""
		if rounded != exact {
			about = "about "
		}
		if rounded == 1 {
			u.name = strings.TrimSuffix(u.name, "s")
		}
		return fmt.Sprintf("%s%s %s", about, strconv.FormatFloat(rounded, 'f', -1, 64), u.name)
	}
	return ""
}
