package drill

import (
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func TestVictims(t *testing.T) {
	for name, test := range map[string]struct {
		controllers []int32 // before each round
		want        []int32
	}{
		"the active controller is last":   {[]int32{0, 0, 0, 1}, []int32{1, 2, 0}},
		"it moves to an earlier victim":   {[]int32{2, 2, 0, 0, 1}, []int32{0, 1, 2, 0}},
		"it is not a broker, as in Kafka": {[]int32{9, 9, 9, 9}, []int32{0, 1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			d := &drill{session: &session{brokers: []admin.BrokerStatus{{ID: 0}, {ID: 1}, {ID: 2}}}, controller: test.controllers[0]}
			var got []int32
			for victim := range d.victims {
				got = append(got, victim.ID)
				d.controller = test.controllers[len(got)]
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("the victims are %v, want %v", got, test.want)
			}
		})
	}
}
