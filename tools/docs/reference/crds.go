package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// writeCRDs omits the topic settings, which the page of settings describes.
func writeCRDs(p *page, topicKeys ...setting) {
	resources, err := inventory.ReadCRDs(p.tree)
	if err != nil {
		p.failf("%w", err)
	}
	for _, r := range resources {
		p.paragraph("## " + r.Kind)
		p.paragraph(p.describe("resource "+r.Kind, r.Schema.Description))
		p.paragraph(fmt.Sprintf("`apiVersion: %s/%s`. [Definition](../../%s).", r.Group, r.Version, r.File))
		for _, part := range []string{"spec", "status"} {
			fields := cmp.Or(r.Schema.Properties[part], new(inventory.Schema))
			p.paragraph("### " + r.Kind + " " + part)
			p.paragraph(prose(fields.Description))
			rows := slices.DeleteFunc(fieldRows(p, r.Kind+" "+part, "", fields), func(row []string) bool {
				return slices.ContainsFunc(topicKeys, func(s setting) bool { return row[0] == code("config."+s.Name) })
			})
			p.table(rows, "Field", "Meaning", "Type")
		}
	}
}

func fieldRows(p *page, owner, prefix string, parent *inventory.Schema) (rows [][]string) {
	for _, key := range slices.Sorted(maps.Keys(parent.Properties)) {
		f, name := parent.Properties[key], prefix+key
		values := typeOf(f)
		if slices.Contains(parent.Required, key) {
			values += "; required"
		}
		rows = append(rows, []string{code(name), p.describe(owner+"."+name, f.Description), values})
		switch {
		case key == "conditions": // Kubernetes' standard type
		case f.Items != nil:
			rows = append(rows, fieldRows(p, owner, name+"[].", f.Items)...)
		default:
			rows = append(rows, fieldRows(p, owner, name+".", f)...)
		}
	}
	return rows
}

func typeOf(f *inventory.Schema) string {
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
		return "list of " + typeOf(f.Items)
	case f.Values != nil:
		return "map of " + typeOf(f.Values)
	case f.IntOrString:
		return "integer or string"
	case f.Type == nil:
		return "any"
	}
	parts := []string{fmt.Sprint(f.Type)}
	if f.Minimum != nil {
		parts = append(parts, fmt.Sprint("≥\u00a0", f.Minimum))
	}
	if f.Maximum != nil {
		parts = append(parts, fmt.Sprint("≤\u00a0", f.Maximum))
	}
	return strings.Join(parts, ", ")
}
