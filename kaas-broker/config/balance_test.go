package config_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestBalance(t *testing.T) {
	for variable, want := range map[string]config.Balance{
		"KAAS_LEADER_RACKS=":                   {MinLoad: 5 << 20},
		"KAAS_ADDRESS_SETTLE_MS=35000":         {MinLoad: 5 << 20, AddressSettle: 35 * time.Second},
		"KAAS_LEADER_RACKS=a, b":               {MinLoad: 5 << 20, LeaderRacks: []string{"a", "b"}},
		"KAAS_BALANCE_MIN_BYTES_PER_SECOND=0":  {MinLoad: 1},
		"KAAS_BALANCE_MIN_BYTES_PER_SECOND=-1": {MinLoad: -1},
	} {
		if got := load(t, nil, []string{variable}, "").Balance; !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", variable, got, want)
		}
	}
}
