package manifest

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

// Read reads all documents of a file in YAML or JSON, whose name is for the messages. Empty
// documents are skipped. The objects are only complete when there is no problem.
func Read(file string, from io.Reader) (objects Objects, problems []Problem) {
	r := reader{place: Place{File: file}}
	next, err := parser(from)
	if err != nil {
		r.reportf(nil, "", "%v", err)
		return objects, r.problems
	}
	var expanded expansion
	for !r.exhausted() {
		r.place.Document++
		root, err := next()
		if err == nil && r.place.Document > maxDocuments {
			err = errDocuments
		}
		if err != nil { // what follows cannot be found any more
			if !errors.Is(err, io.EOF) {
				r.reportf(nil, "", "%v", err)
			}
			break
		}
		if alias := expanded.check(root); alias != nil {
			r.reportf(alias, "", "%v", errAliases)
			break
		}
		if root.Kind == yaml.ScalarNode && root.ShortTag() != "!!null" { // not quoted: it may be a whole file of keys or passwords
			r.reportf(root, "", "want a manifest and not plain text; it begins with apiVersion: %s", APIVersion)
			continue
		}
		objects.add(r.document(target(root)))
	}
	objects.Skipped = r.skipped
	return objects, r.problems
}

// comment matches a line of YAML up to a # that is outside of quotes.
var comment = regexp.MustCompile(`^(?:(?:[^"']|"[^"]*"|'[^']*')*\s)?#`)

// parser returns a function that parses the next document, and gives io.EOF after the last.
func parser(from io.Reader) (next func() (*yaml.Node, error), err error) {
	data, err := userfile.ReadAll(from, maxBytes)
	if err != nil {
		return nil, fmt.Errorf("read manifests: %w", err)
	}
	text, err := userfile.TextWithComments(data, comment)
	if err != nil {
		return nil, err
	}
	if isJSON(text) {
		return newJSONParser(text).document, nil
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	return func() (*yaml.Node, error) {
		var root yaml.Node
		switch err := decoder.Decode(&root); {
		case errors.Is(err, io.EOF):
			return nil, err
		case err != nil:
			return nil, fmt.Errorf("it is not YAML, %s%s", near(err), invisibleCause(text))
		}
		return root.Content[0], nil
	}, checkEntries(text)
}

// near is what the parser says. It counts lines from 0 in some of its messages.
func near(err error) string {
	text := strings.TrimPrefix(err.Error(), "yaml: ")
	if before, _, is := strings.Cut(text, "unknown anchor"); is { // it quotes the value, which may be a password
		text = before + "a value begins with * and names no anchor; put it in quotes"
	}
	if strings.HasPrefix(text, "line ") {
		return "near " + text
	}
	return text
}

// invisibleCause points at the first character that may have broken a text and that editors do not
// show.
func invisibleCause(text string) string {
	number := 0
	braces := strings.HasPrefix(strings.TrimSpace(text), "{") // between them, tabs are allowed
	for line := range strings.Lines(text) {
		switch number++; {
		case !braces && strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
			return fmt.Sprintf("; line %d is indented with a tab, which YAML forbids", number)
		case strings.Contains(line, "\u00a0"):
			return fmt.Sprintf("; line %d has a no-break space, which is no blank in YAML", number)
		}
	}
	return ""
}
