package consumergroup

import (
	"errors"
	"regexp/syntax"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/pattern"
)

// checkRegex refuses an expression that is not RE2 or would compile to a large program.
func checkRegex(regex string) error {
	parsed, err := syntax.Parse(regex, syntax.Perl)
	if err != nil {
		why := err.Error()
		if invalid := (*syntax.Error)(nil); errors.As(err, &invalid) {
			why = invalid.Code.String()
		}
		return Refuse(consumer.ErrInvalidRegex, "SubscribedTopicRegex `%.255s` is not a valid regular expression: %s.", regex, why)
	}
	if pattern.Size(parsed, maxRegexSize) > maxRegexSize {
		return Refuse(consumer.ErrInvalidRegex, "SubscribedTopicRegex `%.255s` compiles to more than %d instructions.", regex, maxRegexSize)
	}
	return nil
}
