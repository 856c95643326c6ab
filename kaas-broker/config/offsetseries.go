package config

// MaxOffsetSeries is how many committed offsets a broker exports as metrics.
func (v Values) MaxOffsetSeries() int { return int(v.value(keyMaxOffsetSeries).Int64()) }
