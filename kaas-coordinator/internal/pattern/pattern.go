// Package pattern matches names against the regular expressions (RE2) that clients send.
package pattern

import (
	"regexp"
	"regexp/syntax"
)

// Size estimates the instructions of an expression, and saturates above limit. It does not compile:
// a few nested repetitions can stand for millions of instructions.
func Size(re *syntax.Regexp, limit int) int {
	size := 1
	if re.Op == syntax.OpLiteral {
		size = len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += Size(sub, limit)
	}
	if re.Op == syntax.OpRepeat {
		size *= max(re.Min, re.Max, 1)
	}
	return min(size, limit+1)
}

// WholeName returns a test for names that the expression matches from start to end. It looks for
// the longest match, because anchors added to the text would fall inside an unclosed \Q.
func WholeName(regex string) (func(name string) bool, error) {
	compiled, err := regexp.Compile(regex)
	if err != nil {
		return nil, err
	}
	compiled.Longest()
	return func(name string) bool { return len(compiled.FindString(name)) == len(name) }, nil
}
