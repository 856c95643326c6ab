package manifest

import (
	"fmt"
	"iter"
	"net/netip"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// resourceTypes are the types of resources that rules are for, and the operations that mean
// something there.
var resourceTypes = []struct {
	name       string
	resource   auth.ResourceType
	operations []string
}{
	{"topic", auth.Topic, []string{"Read", "Write", "Create", "Delete", "Alter", "Describe", "AlterConfigs", "DescribeConfigs", "All"}},
	{"group", auth.Group, []string{"Read", "Describe", "Delete", "AlterConfigs", "DescribeConfigs", "All"}},
	{"cluster", auth.Cluster, []string{"Create", "Alter", "Describe", "AlterConfigs", "DescribeConfigs", "ClusterAction", "IdempotentWrite", "All"}},
	{"transactionalId", auth.TransactionalID, []string{"Write", "Describe", "All"}},
}

// rules reads spec.authorization, each rule once.
func (r *reader) rules(principal string, node *yaml.Node) []auth.Rule {
	if node == nil {
		return nil
	}
	fields := r.fields("spec.authorization", node, []string{"type", "acls"})
	r.choice("spec.authorization.type", node, fields["type"], []string{"simple"}, "")
	var rules []auth.Rule
	seen := make(map[auth.Rule]bool)
	for field, item := range r.items("spec.authorization.acls", fields["acls"]) {
		for _, rule := range r.rule(field, principal, item) {
			if !seen[rule] {
				rules = append(rules, rule)
			}
			seen[rule] = true
		}
	}
	return rules
}

// items are the elements of a list with the path of each, nothing for a list that is absent.
func (r *reader) items(path string, node *yaml.Node) iter.Seq2[string, *yaml.Node] {
	return func(yield func(string, *yaml.Node) bool) {
		if node == nil {
			return
		}
		if node.Kind != yaml.SequenceNode {
			r.reportf(node, path, "want a list and not %s; begin each element with a hyphen", kindOf(node))
			return
		}
		for i, item := range node.Content {
			if r.exhausted() || !yield(fmt.Sprintf("%s[%d]", path, i), target(item)) {
				return
			}
		}
	}
}

// rule reads an element of spec.authorization.acls, which is a rule for each of its operations.
func (r *reader) rule(path, principal string, node *yaml.Node) []auth.Rule {
	fields := r.fields(path, node, []string{"resource", "operations", "operation", "type", "host"})
	rule := auth.Rule{Principal: principal, Host: r.host(path+".host", fields["host"]), Permission: auth.Allow}
	if r.choice(path+".type", node, fields["type"], []string{"allow", "deny"}, "allow") == "deny" {
		rule.Permission = auth.Deny
	}
	known := r.resource(path+".resource", node, fields["resource"], &rule)
	var rules []auth.Rule
	for field, item := range r.operations(path, node, fields) {
		name, has := r.text(field, item)
		switch {
		case !has:
			r.reportf(item, field, "want the name of an operation; write %s", strings.Join(known, ", "))
		case !slices.Contains(known, name):
			r.reportf(item, field, "%.200q is not possible for this type of resource; write %s", name, strings.Join(known, ", "))
		case rule.Operation.UnmarshalText([]byte(name)) == nil:
			rules = append(rules, rule)
		}
	}
	return rules
}

// operations are those of a rule with the path of each: a list, or Strimzi's older single one.
func (r *reader) operations(path string, rule *yaml.Node, fields map[string]*yaml.Node) iter.Seq2[string, *yaml.Node] {
	switch one, list := fields["operation"], fields["operations"]; {
	case one == nil && list == nil:
		r.reportf(rule, path+".operations", "they are missing; write operations: [Read, Describe]")
	case list == nil:
		return func(yield func(string, *yaml.Node) bool) { yield(path+".operation", one) }
	case one != nil:
		r.reportf(one, path+".operation", "operation and operations exclude each other; keep operations")
	}
	return r.items(path+".operations", fields["operations"])
}

// resource reads what a rule is about, and returns the operations that it may have.
func (r *reader) resource(path string, parent, node *yaml.Node, rule *auth.Rule) (operations []string) {
	fields := r.fields(path, node, []string{"type", "name", "patternType"})
	var names []string
	for _, known := range resourceTypes {
		names = append(names, known.name)
	}
	kind := r.choice(path+".type", parent, fields["type"], names, "")
	at := max(slices.Index(names, kind), 0) // a wrong type is reported once
	rule.Resource, rule.Pattern = resourceTypes[at].resource, auth.Literal
	if r.choice(path+".patternType", parent, fields["patternType"], []string{"literal", "prefix"}, "literal") == "prefix" {
		rule.Pattern = auth.Prefixed
	}
	rule.Name, _ = r.text(path+".name", fields["name"])
	switch {
	case rule.Resource == auth.Cluster:
		rule.Name, rule.Pattern = auth.ClusterName, auth.Literal
	case rule.Name == "" && kind != "":
		r.reportf(parent, path+".name", "which %s? Write its name; %q stands for all", kind, auth.Wildcard)
	}
	return resourceTypes[at].operations
}

// host reads the addresses that a rule is for.
func (r *reader) host(field string, node *yaml.Node) string {
	host, _ := r.text(field, node)
	if host == "" {
		return auth.Wildcard
	}
	if !isHost(host) {
		r.reportf(node, field, "%.200q is no address; write one such as 10.0.0.1, or a network such as 10.0.0.0/8 (kaas only)", host)
	}
	return host
}

func isHost(host string) bool {
	_, noAddress := netip.ParseAddr(host)
	_, noNetwork := netip.ParsePrefix(host)
	return host == auth.Wildcard || noAddress == nil || noNetwork == nil
}
