package consumergroup

import (
	"errors"
	"regexp"
	"regexp/syntax"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// checkRegex refuses an expression that is not RE2 or would compile to a large program. It does not
// compile: a few nested repetitions can stand for millions of instructions.
func checkRegex(regex string) error {
	parsed, err := syntax.Parse(regex, syntax.Perl)
	if err != nil {
		why := err.Error()
		if invalid := (*syntax.Error)(nil); errors.As(err, &invalid) {
			why = invalid.Code.String()
		}
		return Refuse(consumer.ErrInvalidRegex, "SubscribedTopicRegex `%.255s` is not a valid regular expression: %s.", regex, why)
	}
	if programSize(parsed) > maxRegexSize {
		return Refuse(consumer.ErrInvalidRegex, "SubscribedTopicRegex `%.255s` compiles to more than %d instructions.", regex, maxRegexSize)
	}
	return nil
}

// programSize estimates the instructions of an expression. It saturates above the limit.
func programSize(re *syntax.Regexp) int {
	size := 1
	if re.Op == syntax.OpLiteral {
		size = len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += programSize(sub)
	}
	if re.Op == syntax.OpRepeat {
		size *= max(re.Min, re.Max, 1)
	}
	return min(size, maxRegexSize+1)
}

// wholeNameMatcher returns a test for names that the expression matches from start to end. It looks
// for the longest match, because anchors added to the text would fall inside an unclosed \Q.
func wholeNameMatcher(regex string) (func(name string) bool, error) {
	compiled, err := regexp.Compile(regex)
	if err != nil {
		return nil, err
	}
	compiled.Longest()
	return func(name string) bool { return len(compiled.FindString(name)) == len(name) }, nil
}
