package cli

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/units"
)

// parseSettings is parsePairs for values that may have units. define returns the zero Definition
// for an unknown key, whose value is left to the broker.
func parseSettings(texts []string, define func(key string) configdef.Definition) (map[string]string, error) {
	pairs, err := parsePairs(texts)
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		if pairs[key], err = units.Expand(define(key), pairs[key]); err != nil {
			return nil, usageError{err}
		}
	}
	return pairs, err
}

// acceptUnits lets all duration flags of a tree take days, and flags such as --timeout-ms and
// --max-bytes-per-second the units of a setting with that name.
func acceptUnits(cmd *cobra.Command) {
	wrap := func(flag *pflag.Flag) {
		if kind := flag.Value.Type(); kind == "duration" || kind == "int64" {
			flag.Value = unitValue{flag.Value, strings.ReplaceAll(flag.Name, "-", ".")}
		}
	}
	cmd.Flags().VisitAll(wrap)
	cmd.PersistentFlags().VisitAll(wrap)
	for _, verb := range cmd.Commands() {
		acceptUnits(verb)
	}
}

// unitValue converts what its flag's own parser refuses.
type unitValue struct {
	pflag.Value

	setting string
}

func (v unitValue) Set(text string) error {
	if v.Value.Set(text) == nil {
		return nil
	}
	if v.Type() == "duration" {
		duration, err := units.Duration(text)
		if err != nil {
			return err
		}
		return v.Value.Set(duration.String())
	}
	number, err := units.Expand(configdef.Definition{Name: v.setting, Type: configdef.TypeLong}, text)
	if invalid, is := errors.AsType[*configdef.ValueError](err); is {
		return errors.New(invalid.Reason)
	}
	return v.Value.Set(number)
}
