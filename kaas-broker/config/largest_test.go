package config_test

import (
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// A larger value never gives a shorter duration or a smaller limit. Every numeric setting is tried
// with the powers of two up to its largest value, because an overflow can also have a positive result.
func TestNoSettingOverflows(t *testing.T) {
	testtier.Change(t)
	defaults := load(t, nil, nil, "").Values
	for _, key := range config.EveryKey() {
		if !key.Served {
			continue
		}
		checkGrowth(t, "broker", key.Definition, func(value string) (any, error) {
			c, err := config.Load(input([]string{"--override", key.Name + "=" + value}, nil, ""))
			if err != nil {
				return nil, err
			}
			topic, _ := topicconfig.Resolve(c.Values, nil)
			return []any{c, c.Values.RemoteStorage(), topic, topic.Storage()}, nil
		})
	}
	for _, key := range topicconfig.Keys() {
		checkGrowth(t, "topic", key.Definition, func(value string) (any, error) {
			topic, err := topicconfig.Resolve(defaults, map[string]string{key.Name: value})
			return []any{topic, topic.Storage()}, err
		})
	}
	for _, key := range groupconfig.Keys() {
		checkGrowth(t, "group", key.Definition, func(value string) (any, error) {
			_, err := key.Parse(value)
			stored := &policy.Policy{Groups: map[string]map[string]string{"g": {key.Name: value}}}
			r := groupconfig.NewResolver(defaults, 0, func() *policy.Policy { return stored })
			return []any{r.Of("g"), r.Share("g"), r.Streams("g")}, err
		})
	}
}

func TestLargestOffsetRetention(t *testing.T) {
	const centuries = 290 * 365 * 24 * time.Hour
	c := load(t, []string{"--override", "offsets.retention.minutes=2147483647"}, nil, "")
	if got := c.Groups.OffsetRetention; got < centuries {
		t.Errorf("offsets are kept for %v", got)
	}
}

// checkGrowth compares the numbers that resolve derives from the accepted values of a setting.
func checkGrowth(t *testing.T, scope string, key configdef.Definition, resolve func(value string) (any, error)) {
	const firstBit = 25 // above the ranges outside of which a setting falls back to its default
	bits := map[configdef.Type]int{configdef.TypeInt: 31, configdef.TypeLong: 63}[key.Type]
	var before map[string]int64
	for bit := firstBit; bit <= bits; bit++ {
		value := strconv.FormatInt(math.MaxInt64>>(63-bit), 10)
		result, err := resolve(value)
		if err != nil {
			continue
		}
		numbers := map[string]int64{}
		collectNumbers(reflect.ValueOf(result), "", numbers)
		for field, n := range numbers {
			unlimited := n == 0 && strings.HasSuffix(field, "BytesPerSecond")
			if was, found := before[field]; found && n < was && !unlimited {
				t.Errorf("%s setting %s=%s lowers %s from %d to %d", scope, key.Name, value, field, was, n)
				return
			}
		}
		before = numbers
	}
}

func collectNumbers(v reflect.Value, path string, numbers map[string]int64) {
	switch {
	case v.CanInt():
		numbers[path] = v.Int()
	case v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface:
		collectNumbers(v.Elem(), path, numbers)
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			collectNumbers(v.Index(i), fmt.Sprintf("%s[%d]", path, i), numbers)
		}
	case v.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				collectNumbers(value, path+"."+field.Name, numbers)
			}
		}
	}
}
