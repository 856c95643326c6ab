package jaas

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Entry is one login module with its options.
type Entry struct {
	Module  string
	Options map[string]string
	// Names are those of the options, as they follow each other in the text.
	Names []string
}

// Parse reads the entries of a broker's sasl.jaas.config, each MODULE FLAG NAME=VALUE...;
func Parse(text string) ([]Entry, error) {
	s := &scanner{rest: text}
	entries, err := s.entries()
	if err == nil && s.rest != "" {
		return nil, errors.New("a } has no {")
	}
	return entries, err
}

// ParseFile returns the sections of a JAAS file, each NAME { ENTRY... }; by their names.
func ParseFile(text string) (map[string][]Entry, error) {
	s := &scanner{rest: text}
	sections := map[string][]Entry{}
	for s.skipSpace(); s.rest != ""; s.skipSpace() {
		name, entries, err := s.section()
		if _, twice := sections[name]; err == nil && twice {
			err = fmt.Errorf("section %.100q is there twice", name)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", 1+strings.Count(text[:len(text)-len(s.rest)], "\n"), err)
		}
		sections[name] = entries
	}
	return sections, nil
}

func (s *scanner) section() (name string, entries []Entry, err error) {
	if name, err = s.token("{"); err != nil {
		return "", nil, err
	}
	if s.skipSpace(); !s.accept("{") {
		return "", nil, errors.New("want a section, such as KafkaServer { ... };")
	}
	if entries, err = s.entries(); err != nil {
		return "", nil, err
	}
	if !s.accept("}") {
		return "", nil, errors.New("a { has no }")
	}
	s.skipSpace()
	s.accept(";")
	return name, entries, nil
}

// entries reads up to the end of the text or of its section.
func (s *scanner) entries() ([]Entry, error) {
	var entries []Entry
	for s.skipSpace(); s.rest != "" && s.rest[0] != '}'; s.skipSpace() {
		entry, err := s.entry()
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

func (s *scanner) entry() (Entry, error) {
	module, moduleErr := s.token("=")
	s.skipSpace()
	flag, flagErr := s.token("=")
	if err := errors.Join(moduleErr, flagErr); err != nil {
		return Entry{}, err
	}
	if !isFlag(flag) {
		return Entry{}, errors.New("want a login module, and required after it")
	}
	entry := Entry{Module: module, Options: map[string]string{}}
	for s.skipSpace(); !s.accept(";"); s.skipSpace() {
		name, err := s.token("=")
		if err != nil {
			return Entry{}, err
		}
		if s.skipSpace(); !s.accept("=") {
			return Entry{}, errors.New(`want NAME="VALUE", or a semicolon after the last option`)
		}
		s.skipSpace()
		if entry.Options[name], err = s.token(""); err != nil {
			return Entry{}, err
		}
		entry.Names = append(entry.Names, name)
	}
	return entry, nil
}

func isFlag(word string) bool {
	return slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, strings.ToLower(word))
}
