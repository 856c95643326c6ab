package console

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestMissingTopicAdvice(t *testing.T) {
	for _, tc := range []struct {
		topic         string
		create, lasts bool
		want          string
	}{
		{"__share_group_state", true, true, "reserved"},
		{"__transaction_state", true, true, "reserved"},
		{"__consumer_offsets", false, false, "reserved"},
		{"__other", true, false, "auto.create.topics.enable=false"},
		{"__other", false, false, "kaas produce"},
	} {
		got := unusable(tc.topic, tc.create, kerr.UnknownTopicOrPartition)
		if got.lasts != tc.lasts || !strings.Contains(got.text, tc.want) {
			t.Errorf("%+v: got %q, lasts=%t", tc, got.text, got.lasts)
		}
	}
}
