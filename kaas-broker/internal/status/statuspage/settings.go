package statuspage

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// settingSources are where a topic's value can come from, in order of precedence.
var settingSources = []string{"topic", "broker", "default"}

type settingRow struct {
	Name   string  `json:"name"`
	Value  *string `json:"value"` // shortened if it is long; nil: none, or sensitive
	Source string  `json:"source"`
	Doc    string  `json:"doc"`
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
	i := slices.IndexFunc(s.metadata.Topics, func(t Topic) bool { return t.Name == topic })
	if i < 0 {
		return nil
	}
	var rows []settingRow
	for _, entry := range topicconfig.Describe(s.metadata.Defaults, s.metadata.Topics[i].Overrides, nil) {
		rows = append(rows, settingRowOf(entry))
	}
	return rows
}

func settingRowOf(entry configdef.Entry) settingRow {
	row := settingRow{Name: entry.Name, Source: "default", Doc: entry.Doc}
	if entry.Value != nil && !entry.Sensitive {
		row.Value = new(displayName(*entry.Value))
	}
	// Like Kafka, Describe calls a value a default if it comes from a broker key in hours or minutes.
	if key, _ := topicconfig.Lookup(entry.Name); entry.Source == configdef.SourceDynamicTopic {
		row.Source = "topic"
	} else if entry.Source != configdef.SourceDefault || entry.Value != nil && *entry.Value != key.Default {
		row.Source = "broker"
	}
	return row
}
