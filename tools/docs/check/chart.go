package main

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// schema is the part of a JSON schema that says which chart values exist.
type schema struct {
	Ref        string             `json:"$ref"`
	Properties map[string]*schema `json:"properties"`
	Items      *schema            `json:"items"`
	Additional json.RawMessage    `json:"additionalProperties"`
	refused    bool
}

// UnmarshalJSON reads a schema. The chart uses the schema `true` for values that it refuses with
// advice of its own.
func (s *schema) UnmarshalJSON(data []byte) error {
	if !bytes.HasPrefix(data, []byte("{")) {
		s.refused = true
		return nil
	}
	type plain schema
	return json.Unmarshal(data, (*plain)(s))
}

// follow returns the schema that a reference within the root stands for, or nil if it is unknown.
func (s *schema) follow(at *schema) *schema {
	if at == nil || at.Ref == "" {
		return at
	}
	steps := strings.Split(at.Ref, "/")[1:]
	for at = s; at != nil && len(steps) > 0; steps = steps[1:] {
		switch {
		case steps[0] == "items":
			at = at.Items
		case steps[0] == "properties" && len(steps) > 1:
			steps = steps[1:]
			at = at.Properties[steps[0]]
		default:
			return nil
		}
	}
	return s.follow(at)
}

// has reports whether the chart accepts a path of keys. Lists are entered without a key.
func (s *schema) has(keys []string) bool {
	at := s
	for _, key := range keys {
		if at = s.follow(at); at != nil && at.Items != nil {
			at = s.follow(at.Items)
		}
		if at == nil {
			return true
		}
		next := at.Properties[key]
		if next == nil {
			return string(at.Additional) != "false"
		}
		if next.refused {
			return false
		}
		at = next
	}
	return true
}

func (c *checker) checkValue(at place, keys []string) {
	if !c.product.chart.has(keys) {
		c.reportf(at, "the chart has no value %s", strings.Join(keys, "."))
	} else if len(keys) == 3 && keys[0] == "broker" && keys[1] == "config" {
		c.checkBrokerKey(at, keys[2])
	}
}

var (
	setKey    = regexp.MustCompile(`(?:^|,)((?:[\w\[\]./-]|\\\.)+)=`)
	listIndex = regexp.MustCompile(`\[\d+\]`)
	keyPart   = regexp.MustCompile(`(?:\\\.|[^.])+`)
)

// checkSet checks the argument of helm's --set.
func (c *checker) checkSet(at place, argument string) {
	for _, match := range setKey.FindAllStringSubmatch(argument, -1) {
		keys := keyPart.FindAllString(listIndex.ReplaceAllString(match[1], ""), -1)
		for i := range keys {
			keys[i] = strings.ReplaceAll(keys[i], `\.`, ".")
		}
		c.checkValue(at, keys)
	}
}

// checkYAML checks a block that is a values file: one with a top-level key of the chart.
func (c *checker) checkYAML(block snippet) {
	var values any
	if err := yaml.Unmarshal([]byte(block.text), &values); err != nil {
		c.reportf(block.place, "invalid YAML: %v", err)
		return
	}
	top, _ := values.(map[string]any)
	for key := range top {
		if s := c.product.chart.Properties[key]; s != nil && !s.refused && top["apiVersion"] == nil {
			c.checkValues(block.place, nil, values)
			return
		}
	}
}

func (c *checker) checkValues(at place, keys []string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for key, inner := range v {
			c.checkValues(at, append(keys[:len(keys):len(keys)], key), inner)
		}
	case []any:
		for _, inner := range v {
			c.checkValues(at, keys, inner)
		}
	}
	if len(keys) > 0 && c.product.chart.has(keys[:len(keys)-1]) { // report only the first wrong key
		c.checkValue(at, keys)
	}
}
