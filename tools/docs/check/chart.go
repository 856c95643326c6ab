package main

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// chartHas reports whether the chart accepts a path of keys. Lists are entered without a key. The
// API guard reports a reference that cannot be resolved.
func (p product) chartHas(keys []string) bool {
	at := p.chart
	for _, key := range keys {
		if at, _ = p.chart.Resolve(at); at != nil && at.Items != nil {
			at, _ = p.chart.Resolve(at.Items)
		}
		if at == nil {
			return true
		}
		next := at.Properties[key]
		if next == nil {
			return at.Values == nil || at.Values.Boolean == nil || *at.Values.Boolean
		}
		if next.Boolean != nil {
			return false
		}
		at = next
	}
	return true
}

func (c *checker) checkValue(at place, keys []string) {
	if !c.product.chartHas(keys) {
		c.reportf(at, "the chart has no value %s", strings.Join(keys, "."))
	} else if len(keys) == 3 && keys[0] == "broker" && keys[1] == "config" {
		c.checkBrokerKey(at, keys[2])
	}
}

var (
	setKey    = regexp.MustCompile(`(?:^|,)((?:[\w\[\]./-]|\\\.)+)=`)
	listIndex = regexp.MustCompile(`\[\d+\]`)
	listValue = regexp.MustCompile(`=\{[^}]*\}`)
	keyPart   = regexp.MustCompile(`(?:\\\.|[^.])+`)
)

// checkSet checks the argument of helm's --set.
func (c *checker) checkSet(at place, argument string) {
	for _, match := range setKey.FindAllStringSubmatch(listValue.ReplaceAllString(argument, "="), -1) {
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
		if s := c.product.chart.Properties[key]; s != nil && s.Boolean == nil && top["apiVersion"] == nil {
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
	if len(keys) > 0 && c.product.chartHas(keys[:len(keys)-1]) { // report only the first wrong key
		c.checkValue(at, keys)
	}
}
