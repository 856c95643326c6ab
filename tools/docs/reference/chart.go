package main

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/tools/inventory"
)

const valuesFile = "deploy/helm/kaas/values.yaml"

// chart turns values.yaml into tables. The comment above a key describes it. A mapping whose keys
// have comments is a group, and any other value is shown as a whole.
type chart struct {
	*page

	lines    []string
	rows     [][]string
	examples [][2]string // title and YAML, shown below the table
}

func writeChart(p *page) {
	text := p.read(valuesFile)
	var document yaml.Node
	schema, err := inventory.ReadChart(p.tree)
	if err := cmp.Or(err, yaml.Unmarshal([]byte(text), &document)); err != nil || len(document.Content) == 0 {
		p.failf("read the chart's values: %v", err)
		return
	}
	c, root := &chart{page: p, lines: strings.Split(text, "\n")}, document.Content[0]
	properties := c.properties("", root, schema)
	var plain [][]*yaml.Node
	for pair := range slices.Chunk(root.Content, 2) {
		key, value := pair[0], pair[1]
		if len(value.Content) == 0 {
			plain = append(plain, pair)
			continue
		}
		p.paragraph("## " + key.Value)
		if c.isGroup(value) {
			description, _ := c.comment(key)
			p.paragraph(prose(description))
			c.addGroup(key.Value+".", value, properties[key.Value])
		} else {
			c.add(key.Value, key, value)
		}
		c.flush()
	}
	p.paragraph("## Other values")
	for _, pair := range plain {
		c.add(pair[0].Value, pair[0], pair[1])
	}
	c.flush()
}

// properties returns the schemas of a group's keys, and requires that the group has all of them.
func (c *chart) properties(prefix string, group *yaml.Node, schema *inventory.Schema) map[string]*inventory.Schema {
	if schema == nil {
		return nil
	}
	properties := schema.Properties
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		exempt := properties[name].Boolean != nil || prefix+name == "global" // refused by the chart, or Helm's own
		if !exempt && !slices.ContainsFunc(group.Content, func(n *yaml.Node) bool { return n.Value == name }) {
			c.failf("chart value %s has no description: it is in the schema, but not in %s", prefix+name, valuesFile)
		}
	}
	return properties
}

func (c *chart) isGroup(value *yaml.Node) bool {
	if value.Kind != yaml.MappingNode || value.Style == yaml.FlowStyle {
		return false
	}
	for pair := range slices.Chunk(value.Content, 2) {
		if description, _ := c.comment(pair[0]); description != "" || c.isGroup(pair[1]) {
			return true
		}
	}
	return false
}

func (c *chart) addGroup(prefix string, group *yaml.Node, schema *inventory.Schema) {
	properties := c.properties(prefix, group, schema)
	for pair := range slices.Chunk(group.Content, 2) {
		key, value, name := pair[0], pair[1], prefix+pair[0].Value
		if !c.isGroup(value) {
			c.add(name, key, value)
			continue
		}
		if description, _ := c.comment(key); description != "" {
			c.rows = append(c.rows, []string{code(name), prose(description), ""})
		}
		c.addGroup(name+".", value, properties[key.Value])
	}
}

func (c *chart) add(name string, key, value *yaml.Node) {
	description, example := c.comment(key)
	if example != "" {
		c.examples = append(c.examples, [2]string{"Example for " + code(name) + ":", example})
	}
	_, fallback, _ := strings.Cut(c.lines[key.Line-1], ":")
	if fallback = code(strings.TrimSpace(fallback)); fallback == "" {
		fallback = "see below"
		c.examples = append(c.examples, [2]string{"Default of " + code(name) + ":", c.source(key, value)})
	}
	c.rows = append(c.rows, []string{code(name), c.describe("chart value "+name, description), fallback})
}

// comment returns the comment above a key. Its indented lines are an example.
func (c *chart) comment(key *yaml.Node) (description, example string) {
	for at := key.Line - 2; at >= 0; at-- {
		line, is := strings.CutPrefix(strings.TrimSpace(c.lines[at]), "#")
		if !is {
			break
		}
		if indented, is := strings.CutPrefix(line, "   "); is {
			example = indented + "\n" + example
		} else {
			description = line + description
		}
	}
	return description, example
}

// source returns the lines of a key and its value, without the key's indentation.
func (c *chart) source(key, value *yaml.Node) string {
	for len(value.Content) > 0 {
		value = value.Content[len(value.Content)-1]
	}
	var text strings.Builder
	for _, line := range c.lines[key.Line-1 : value.Line] {
		text.WriteString(strings.TrimPrefix(line, strings.Repeat(" ", key.Column-1)) + "\n")
	}
	return text.String()
}

func (c *chart) flush() {
	c.table(c.rows, "Value", "Meaning", "Default")
	for _, example := range c.examples {
		c.paragraph(example[0])
		c.block("yaml", example[1])
	}
	c.rows, c.examples = nil, nil
}
