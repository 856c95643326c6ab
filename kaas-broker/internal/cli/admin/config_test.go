package admin

import (
	"reflect"
	"testing"
)

func TestUnsetOfAKeyThatTheBrokerDoesNotDescribe(t *testing.T) {
	const key = "kaas.record.validation"
	for name, c := range map[string]struct {
		resource Resource
		before   []Setting
		want     []Change
	}{
		"an earlier release hides it": {TopicResource("t"), nil, []Change{{Key: key, From: new(undescribed)}}},
		"it has its default":          {TopicResource("t"), []Setting{{Key: key, Value: new("auto")}}, nil},
		"brokers describe all set":    {BrokerResource(""), nil, nil},
	} {
		if got := (ConfigEdit{Unset: []string{key}}).changes(c.resource, c.before); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: changes %+v, want %+v", name, got, c.want)
		}
	}
}
