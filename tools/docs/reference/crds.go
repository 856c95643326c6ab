package main

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// definition is the part of a CustomResourceDefinition that the page shows.
type definition struct {
	Spec struct {
		Group    string
		Names    struct{ Kind, Plural string }
		Versions []struct {
			Name   string
			Schema struct {
				Root field `yaml:"openAPIV3Schema"`
			}
		}
	}
}

// field is an OpenAPI schema.
type field struct {
	Type, Description string
	Enum              []any
	Minimum, Maximum  *int64
	Required          []string
	Properties        map[string]field
	Items             *field
	Values            *field `yaml:"additionalProperties"`
	IntOrString       bool   `yaml:"x-kubernetes-int-or-string"`
}

func writeCRDs(p *page) {
	files, _ := fs.Glob(p.tree, "deploy/crds/*.yaml") // a constant pattern
	for _, file := range files {
		var d definition
		if err := yaml.Unmarshal([]byte(p.read(file)), &d); err != nil {
			p.failf("read %s: %w", file, err)
		}
		for _, version := range d.Spec.Versions {
			kind, root := d.Spec.Names.Kind, version.Schema.Root
			p.paragraph("## " + kind)
			p.paragraph(p.describe("resource "+kind, root.Description))
			p.paragraph(fmt.Sprintf("`apiVersion: %s/%s`. [Definition](../../%s).", d.Spec.Group, version.Name, file))
			for _, part := range []string{"spec", "status"} {
				p.paragraph("### " + kind + " " + part)
				p.paragraph(prose(root.Properties[part].Description))
				p.table(fieldRows(p, kind+" "+part, "", root.Properties[part]), "Field", "Meaning", "Type")
			}
		}
	}
}

func fieldRows(p *page, owner, prefix string, parent field) (rows [][]string) {
	for _, key := range slices.Sorted(maps.Keys(parent.Properties)) {
		f, name := parent.Properties[key], prefix+key
		values := f.values()
		if slices.Contains(parent.Required, key) {
			values += "; required"
		}
		rows = append(rows, []string{code(name), p.describe(owner+"."+name, f.Description), values})
		switch {
		case key == "conditions": // Kubernetes' standard type
		case f.Items != nil:
			rows = append(rows, fieldRows(p, owner, name+"[].", *f.Items)...)
		default:
			rows = append(rows, fieldRows(p, owner, name+".", f)...)
		}
	}
	return rows
}

func (f field) values() string {
	switch {
	case len(f.Enum) > 0:
		var choices []string
		for _, choice := range f.Enum {
			if choice == true {
				return "boolean"
			}
			choices = append(choices, fmt.Sprint(choice))
		}
		return codes(choices, ", ")
	case f.Items != nil:
		return "list of " + f.Items.values()
	case f.Values != nil:
		return "map of " + f.Values.values()
	case f.IntOrString:
		return "integer or string"
	case f.Type == "":
		return "any"
	}
	parts := []string{f.Type}
	if f.Minimum != nil {
		parts = append(parts, fmt.Sprint("≥\u00a0", *f.Minimum))
	}
	if f.Maximum != nil {
		parts = append(parts, fmt.Sprint("≤\u00a0", *f.Maximum))
	}
	return strings.Join(parts, ", ")
}
