// Package units reads durations and sizes as people type them, such as 7d and 256MiB. Only plain
// numbers go over the wire and onto the volumes, so Kafka's clients and older releases never see a
// unit.
package units

import (
	"errors"
	"math"
	"math/big"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Duration reads a duration that has a unit and no sign. A day has 24 hours.
func Duration(text string) (time.Duration, error) {
	exact := durations.parse(text)
	if exact == nil {
		return 0, errors.New("want a number with " + durations.accepted)
	}
	whole := new(big.Int).Quo(exact.Num(), exact.Denom())
	if !whole.IsInt64() {
		return 0, errors.New("want at most 106751d")
	}
	return time.Duration(whole.Int64()), nil
}

// Bytes reads a size that has a unit and no sign.
func Bytes(text string) (bytes float64, ok bool) {
	exact := sizes.parse(text)
	if exact == nil {
		return 0, false
	}
	bytes, _ = exact.Float64()
	return bytes, true
}

// Expand is Plain within the range of a key's type. The error is a *configdef.ValueError.
func Expand(key configdef.Definition, value string) (string, error) {
	most, numeric := map[configdef.Type]int64{
		configdef.TypeShort: math.MaxInt16, configdef.TypeInt: math.MaxInt32,
		configdef.TypeLong: math.MaxInt64, configdef.TypeDouble: math.MaxInt64,
	}[key.Type]
	if !numeric {
		return value, nil
	}
	plain, err := Plain(key.Name, value, most)
	if err != nil {
		return "", &configdef.ValueError{Name: key.Name, Value: value, Reason: err.Error()}
	}
	return plain, nil
}
