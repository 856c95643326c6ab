package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"
)

// addresses say where a release is published. Each is empty if that part is not published.
type addresses struct{ repository, manual, tracker, image string }

// readAddresses asks scripts/addresses.sh, which the workflows use too.
func readAddresses(ctx context.Context, root string) (addresses, error) {
	lines, err := execute(ctx, root, nil, "scripts/addresses.sh")
	values := map[string]string{}
	for line := range strings.FieldsSeq(lines) {
		name, value, _ := strings.Cut(line, "=")
		values[name] = value
	}
	return addresses{values["REPOSITORY_URL"], values["MANUAL_URL"], values["TRACKER_URL"], values["IMAGE_REPOSITORY"]}, err
}

var imageValue = regexp.MustCompile(`(?m)^(image:\n(?: .*\n)*?  repository: ).*`)

// inChart writes the addresses into one file of the chart. It edits the text, to keep the comments.
func (a addresses) inChart(name, text string) string {
	switch {
	case name == "values.yaml":
		if a.image != "" {
			text = imageValue.ReplaceAllString(text, "${1}"+a.image)
		}
		return strings.Replace(text, "\nmanualURL: \"\"", fmt.Sprintf("\nmanualURL: %q", a.manual), 1)
	case name == "Chart.yaml" && a.repository != "":
		const links = "\nhome: %[1]q\nsources: [%[1]q]\nannotations:\n  artifacthub.io/links: '[{name: support, url: %q}]'\n"
		return strings.Replace(text, "\nannotations:\n", fmt.Sprintf(links, a.repository, a.tracker), 1)
	}
	return text
}
