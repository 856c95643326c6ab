// Package required refuses options that lack a field without a usable default.
package required

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/rs/zerolog"
)

// Check returns an error for the first of these fields of a struct that has its zero value. It also
// logs the error, because most callers cannot return one. A dot separates nested fields.
func Check(log zerolog.Logger, options any, fields ...string) error {
	for _, field := range fields {
		value := reflect.ValueOf(options)
		for name := range strings.SplitSeq(field, ".") {
			value = value.FieldByName(name)
		}
		if value.IsZero() {
			err := fmt.Errorf("%T.%s is required", options, field)
			log.Error().Err(err).Msg("invalid options")
			return err
		}
	}
	return nil
}
