package properties

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

// The limits of one file. Kafka has about 300 keys, and inline certificates are the longest values.
const (
	MaxBytes    = 1 << 20
	maxEntries  = 10_000
	maxKeyBytes = 1024
)

// ErrSyntax means that a file is not in the syntax of Java's properties files.
var ErrSyntax = errors.New("malformed properties")

var comment = regexp.MustCompile(`^[ \t\f]*[#!]`)

// Entry is one key of a file and its value, or the reason why it cannot be read.
type Entry struct {
	Key, Value string
	// Literal is the value with its escapes as they are written.
	Literal string
	// Line is where the entry starts, from 1.
	Line int
	// Err wraps ErrSyntax.
	Err error
}

// ReadFile reads a file of up to MaxBytes.
func ReadFile(path string) ([]byte, error) { return userfile.Read(path, MaxBytes) }

// Parse reads the syntax of java.util.Properties in any encoding that userfile.Text reads. Entries
// come in the order of the file, repeated keys included. The error is about the file as a whole.
func Parse(data []byte) ([]Entry, error) {
	text, err := userfile.TextWithComments(data, comment)
	if err != nil {
		return nil, err
	}
	var entries []Entry
	natural := strings.Split(text, "\n")
	for i := 0; i < len(natural); i++ {
		number, line := i+1, trimBlank(natural[i])
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		var joined strings.Builder
		for continued(line) {
			joined.WriteString(line[:len(line)-1])
			if i, line = i+1, ""; i < len(natural) {
				line = trimBlank(natural[i])
			}
		}
		if joined.WriteString(line); joined.Len() == 0 {
			continue
		}
		if len(entries) == maxEntries {
			return nil, fmt.Errorf("%w of %d entries", userfile.ErrTooLarge, maxEntries)
		}
		entry := parseEntry(joined.String())
		entry.Line = number
		if hasJoinedSecret(entry) {
			entry = Entry{Line: number, Err: errJoinedSecret}
		}
		if isLoosePEM(joined.String()) {
			entry = Entry{Line: number, Err: errLoosePEM}
		}
		if i+1 < len(natural) && brokenContinuation(line, natural[i+1]) {
			entry = Entry{Line: i + 1, Err: fmt.Errorf("%w: a blank follows the backslash that continues the line; remove the blank", ErrSyntax)}
		}
		if hasOpenPEM(joined.String()) {
			i += restOfPEM(natural[min(i+1, len(natural)):])
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

// Map is Parse for callers that need no line numbers: the last entry of a key wins, and the first
// malformed entry is the error.
func Map(data []byte) (map[string]string, error) {
	entries, err := Parse(data)
	if err != nil {
		return nil, err
	}
	values := make(map[string]string, len(entries))
	for _, entry := range entries {
		if entry.Err != nil {
			return nil, fmt.Errorf("line %d: %w", entry.Line, entry.Err)
		}
		values[entry.Key] = entry.Value
	}
	return values, nil
}

// continued reports whether the line ends in an odd number of backslashes: an even number stands
// for itself.
func continued(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

func trimBlank(line string) string { return strings.TrimLeft(line, " \t\f") }

func parseEntry(line string) (entry Entry) {
	end := keyEnd(line)
	key, err := unescape(line[:end])
	if err != nil {
		return Entry{Err: err}
	}
	if len(key) > maxKeyBytes {
		return Entry{Err: fmt.Errorf("%w: the key is longer than %d bytes", ErrSyntax, maxKeyBytes)}
	}
	entry.Key, entry.Literal = key, trimBlank(line[end:])
	if strings.HasPrefix(entry.Literal, "=") || strings.HasPrefix(entry.Literal, ":") {
		entry.Literal = trimBlank(entry.Literal[1:])
	}
	entry.Value, entry.Err = unescape(entry.Literal)
	return entry
}

// brokenContinuation reports whether blanks follow a backslash that was meant to continue the line.
// Java reads an escaped blank, and takes the next line for a key of its own.
func brokenContinuation(line, next string) bool {
	trimmed := strings.TrimRight(line, " \t")
	if !continued(trimmed) || trimBlank(next) == "" {
		return false
	}
	before := trimmed[:len(trimmed)-1]
	afterSeparator := strings.HasSuffix(before, " ") || strings.HasSuffix(before, ",")
	return trimBlank(next) != next || afterSeparator && !continued(before[:len(before)-1])
}

// keyEnd finds the first separator that no backslash protects.
func keyEnd(text string) int {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '=', ':', ' ', '\t', '\f':
			return i
		}
	}
	return len(text)
}

func unescape(text string) (string, error) {
	if !strings.Contains(text, `\`) {
		return text, nil
	}
	var out strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' || i+1 == len(text) {
			out.WriteByte(text[i])
			continue
		}
		i++
		if text[i] != 'u' {
			out.WriteByte(escaped(text[i]))
			continue
		}
		char, length, err := unicodeEscape(text[i+1:])
		if err != nil {
			return "", err
		}
		out.WriteRune(char)
		i += length
	}
	return out.String(), nil
}

// escaped is what a backslash makes of a character: itself, unless it names a control character.
func escaped(char byte) byte {
	switch char {
	case 't':
		return '\t'
	case 'n':
		return '\n'
	case 'r':
		return '\r'
	case 'f':
		return '\f'
	default:
		return char
	}
}
