package config

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

// Property is one entry of a properties file.
type Property struct {
	Key, Value string
	// Line is where the entry begins, from 1.
	Line int
}

// ErrProperties means that a file is not in the syntax of Java's property files.
var ErrProperties = properties.ErrSyntax

// ParseProperties reads the syntax of Java's property files (java.util.Properties): comments with #
// or !, a backslash that continues a line or escapes a character, and =, : or blanks between key
// and value. The text may be UTF-8, or UTF-16 with a byte order mark, and have up to 10,000 entries.
// Entries come in the order of the file, repeated keys included. The error joins one *LineError,
// which wraps ErrProperties, for each malformed line; the other lines are still returned.
func ParseProperties(text string) ([]Property, error) {
	entries, err := properties.Parse([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProperties, err)
	}
	var valid []Property
	var problems []error
	for _, entry := range entries {
		if entry.Err != nil {
			problems = append(problems, &LineError{Line: entry.Line, Err: entry.Err})
			continue
		}
		valid = append(valid, Property{Key: entry.Key, Value: entry.Value, Line: entry.Line})
	}
	return valid, errors.Join(problems...)
}

// LineError is a problem with one line of a file.
type LineError struct {
	// Line counts from 1.
	Line int
	Err  error
}

// Error names the line.
func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns the problem.
func (e *LineError) Unwrap() error { return e.Err }
