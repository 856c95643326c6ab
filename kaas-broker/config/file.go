package config

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

// maxFileProblems ends the reading of a file that is evidently no configuration: the search for a
// similar key is slow.
const maxFileProblems = 50

// shellSyntax matches what a shell would remove or replace, and Kafka takes literally.
var shellSyntax = regexp.MustCompile(`^["'~]|^\$\w|\s#`)

// isPathKey reports whether a key names directories, which kaas creates under any name.
func isPathKey(key string) bool {
	return strings.HasSuffix(key, ".dir") || strings.HasSuffix(key, ".dirs")
}

var errStrayLine = fmt.Errorf("%w: the line begins with no known setting, and is not shown because it may be part of a secret; "+
	"if it continues a value, end the line before it with a backslash", configdef.ErrUnknownKey)

// isStray reports whether an entry is neither a setting nor a recognizable attempt at one.
func isStray(entry properties.Entry) bool {
	_, known := lookup(entry.Key)
	return !known && !foreign(entry.Key) && !properties.IsProperty(entry.Key, entry.Value) && nearestKey(entry.Key) == ""
}

// readFile reads the properties file into a layer. Repeated keys are warned of; the last one wins,
// as in Kafka.
func (s *settings) readFile(path string, named Origin, read func(string) ([]byte, error)) {
	data, err := read(path)
	if err != nil {
		s.reject(named, fmt.Errorf("read properties: %w", err))
		return
	}
	entries, err := properties.Parse(data)
	if err != nil {
		s.reject(Origin{Layer: LayerFile, Name: path}, err)
		return
	}
	previous, last := make(map[string]int), make(map[string]int)
	for _, entry := range entries {
		last[entry.Key] = entry.Line
	}
	for _, entry := range entries {
		origin := Origin{Layer: LayerFile, Name: path, Line: entry.Line}
		switch {
		case len(s.problems) >= maxFileProblems:
			s.reject(origin, fmt.Errorf("%w: too many problems, the rest of the file is not checked", ErrProperties))
			return
		case entry.Err != nil:
			s.reject(origin, entry.Err)
			continue
		case isStray(entry):
			s.reject(origin, errStrayLine)
			continue
		case previous[entry.Key] > 0:
			s.warn(origin, entry.Key, fmt.Sprintf("replaces the value of line %d", previous[entry.Key]))
		}
		if isPathKey(entry.Key) && shellSyntax.MatchString(entry.Value) {
			s.warn(origin, entry.Key, "has a quote, ~, $ or # that becomes part of the path: a properties file is not read by a shell")
		}
		if previous[entry.Key] = entry.Line; entry.Line == last[entry.Key] {
			s.add([]setting{{key: entry.Key, raw: entry.Value, origin: origin}})
		}
	}
}
