package persistent

import (
	"hash/maphash"
	"maps"
)

// shardCount balances the two copies of a change: that of one shard, and that of the list of shards.
const shardCount = 128

// seed is shared, so that maps with equal entries are deeply equal.
var seed = maphash.MakeSeed()

// Map is an immutable map. It consists of shards, and a change copies only those that it affects.
// The zero value is empty.
type Map[K, V comparable] struct {
	shards *[shardCount]map[K]V
}

// Get returns the value of a key.
func (m Map[K, V]) Get(key K) (value V, found bool) {
	if m.shards != nil {
		value, found = m.shards[shardOf(key)][key]
	}
	return value, found
}

// With returns a map that has the given entries too. The zero value of V removes its key.
func (m Map[K, V]) With(changes map[K]V) Map[K, V] {
	if len(changes) == 0 {
		return m
	}
	var shards [shardCount]map[K]V
	if m.shards != nil {
		shards = *m.shards
	}
	var copied [shardCount]bool
	var none V
	for key, value := range changes {
		i := shardOf(key)
		if !copied[i] {
			copied[i] = true
			shards[i] = maps.Clone(shards[i])
		}
		switch {
		case value == none:
			delete(shards[i], key)
		case shards[i] == nil:
			shards[i] = map[K]V{key: value}
		default:
			shards[i][key] = value
		}
		if len(shards[i]) == 0 {
			shards[i] = nil
		}
	}
	return Map[K, V]{&shards}
}

func shardOf[K comparable](key K) uint64 { return maphash.Comparable(seed, key) % shardCount }
