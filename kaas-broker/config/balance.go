package config

import "time"

// Balance says which brokers of a cluster lead partitions.
type Balance struct {
	// LeaderRacks are the racks whose brokers should lead; empty for all.
	LeaderRacks []string
	// MinLoad is the load, in weighted bytes a second, above which a broker may shed partitions. With
	// 0 or less, partitions never move for load.
	MinLoad int64
	// AddressSettle is how long a restarted broker is a standby, so that DNS caches expire.
	AddressSettle time.Duration
}

func (b *builder) balance() Balance {
	minLoad := b.values.value(keyMinLoad).Int64()
	if minLoad == 0 {
		minLoad = 1 // only -1 disables the setting
	}
	return Balance{LeaderRacks: b.values.value(keyLeaderRacks).List(), MinLoad: minLoad, AddressSettle: b.milliseconds(keyAddressSettle)}
}
