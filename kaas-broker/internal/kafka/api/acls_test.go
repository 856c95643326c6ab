package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// ruled is a broker with an authorizer.
func ruled(s *setup) { s.authorizer = denials{} }

// sampleRule is a good rule, changed.
func sampleRule(change ...func(*auth.Rule)) auth.Rule {
	rule := auth.Rule{
		Resource: auth.Topic, Name: "orders", Pattern: auth.Literal, Principal: "User:ada", Host: auth.Wildcard, Operation: auth.Read, Permission: auth.Allow,
	}
	for _, c := range change {
		c(&rule)
	}
	return rule
}

func newRules(version int16, rules ...auth.Rule) *kmsg.CreateACLsRequest {
	request := kmsg.NewPtrCreateACLsRequest()
	request.Version = version
	for _, r := range rules {
		row := kmsg.NewCreateACLsRequestCreation()
		row.ResourceType, row.ResourceName, row.ResourcePatternType = kmsg.ACLResourceType(r.Resource), r.Name, kmsg.ACLResourcePatternType(r.Pattern)
		row.Principal, row.Host, row.Operation, row.PermissionType = r.Principal, r.Host, kmsg.ACLOperation(r.Operation), kmsg.ACLPermissionType(r.Permission)
		request.Creations = append(request.Creations, row)
	}
	return request
}

// filterRow is a filter for everything, changed.
func filterRow(change ...func(*kmsg.DeleteACLsRequestFilter)) kmsg.DeleteACLsRequestFilter {
	row := kmsg.NewDeleteACLsRequestFilter()
	row.ResourceType, row.ResourcePatternType, row.Operation, row.PermissionType = 1, 1, 1, 1
	for _, c := range change {
		c(&row)
	}
	return row
}

func named(name string) func(*kmsg.DeleteACLsRequestFilter) {
	return func(row *kmsg.DeleteACLsRequestFilter) { row.ResourceName = &name }
}

func withoutRules(version int16, filters ...kmsg.DeleteACLsRequestFilter) *kmsg.DeleteACLsRequest {
	request := kmsg.NewPtrDeleteACLsRequest()
	request.Version, request.Filters = version, filters
	return request
}

func lookForRules(version int16, filter kmsg.DeleteACLsRequestFilter) *kmsg.DescribeACLsRequest {
	request := kmsg.NewPtrDescribeACLsRequest()
	request.Version = version
	request.ResourceType, request.ResourceName, request.ResourcePatternType = filter.ResourceType, filter.ResourceName, filter.ResourcePatternType
	request.Principal, request.Host, request.Operation, request.PermissionType = filter.Principal, filter.Host, filter.Operation, filter.PermissionType
	return request
}

// describedNames are the names of the resources that a filter finds, with how many rules each has.
func (b *bench) describedNames(version int16, filter kmsg.DeleteACLsRequestFilter) string {
	b.t.Helper()
	response := ask[*kmsg.DescribeACLsResponse](b, lookForRules(version, filter))
	if response.ErrorCode != 0 {
		return fmt.Sprint("error ", response.ErrorCode)
	}
	var names []string
	for _, r := range response.Resources {
		names = append(names, fmt.Sprintf("%s:%d", r.ResourceName, len(r.ACLs)))
	}
	return strings.Join(names, " ")
}

func TestACLsEveryVersion(t *testing.T) {
	prefixed := sampleRule(func(r *auth.Rule) { r.Name, r.Pattern = "pay", auth.Prefixed })
	writes := sampleRule(func(r *auth.Rule) { r.Operation = auth.Write })
	for version := range int16(4) {
		b := newBench(t, ruled)
		for _, row := range ask[*kmsg.CreateACLsResponse](b, newRules(3, sampleRule(), prefixed, writes, sampleRule())).Results {
			if row.ErrorCode != 0 || text(row.ErrorMessage) != "" {
				t.Fatalf("create: error %d %s", row.ErrorCode, text(row.ErrorMessage))
			}
		}
		generation := b.policies.Current().Generation
		if generation != 1 || !slices.Equal(b.policies.Current().Rules, []auth.Rule{sampleRule(), prefixed, writes}) {
			t.Errorf("after %d changes: %v", generation, b.policies.Current().Rules)
		}
		// v0 knows literal patterns only: it neither shows nor deletes others.
		shown, deleted, left := "orders:2 pay:1", 3, ""
		if version == 0 {
			shown, deleted, left = "orders:2", 2, "pay:1"
		}
		if got := b.describedNames(version, filterRow()); got != shown {
			t.Errorf("v%d describes %s, want %s", version, got, shown)
		}
		rows := ask[*kmsg.DeleteACLsResponse](b, withoutRules(version, filterRow(), filterRow(named("orders")), filterRow(named("none")))).Results
		if len(rows) != 3 || len(rows[0].MatchingACLs) != deleted || len(rows[1].MatchingACLs) != 2 || len(rows[2].MatchingACLs) != 0 {
			t.Errorf("v%d deletes %+v", version, rows)
		}
		if got := b.describedNames(3, filterRow()); got != left {
			t.Errorf("v%d leaves %q, want %q", version, got, left)
		}
	}
}

func TestDescribeACLsFilters(t *testing.T) {
	b := newBench(t, ruled)
	ask[*kmsg.CreateACLsResponse](b, newRules(3,
		sampleRule(),
		sampleRule(func(r *auth.Rule) { r.Name, r.Pattern = "ord", auth.Prefixed }),
		sampleRule(func(r *auth.Rule) { r.Name = "*" }),
		sampleRule(func(r *auth.Rule) { r.Resource, r.Name, r.Principal = auth.Group, "g", "User:bob" }),
	))
	pattern := func(p kmsg.ACLResourcePatternType) func(*kmsg.DeleteACLsRequestFilter) {
		return func(row *kmsg.DeleteACLsRequestFilter) { row.ResourcePatternType = p }
	}
	for name, c := range map[string]struct {
		filter kmsg.DeleteACLsRequestFilter
		want   string
	}{
		"everything":      {filterRow(), "orders:1 ord:1 *:1 g:1"},
		"what holds":      {filterRow(named("orders"), pattern(2)), "orders:1 ord:1 *:1"},
		"this name":       {filterRow(named("orders")), "orders:1"},
		"prefixes":        {filterRow(pattern(4)), "ord:1"},
		"a principal":     {filterRow(func(row *kmsg.DeleteACLsRequestFilter) { row.Principal = kmsg.StringPtr("User:bob") }), "g:1"},
		"no resource":     {filterRow(func(row *kmsg.DeleteACLsRequestFilter) { row.ResourceType = 0 }), ""},
		"no such pattern": {filterRow(pattern(9)), ""},
		"no operation":    {filterRow(func(row *kmsg.DeleteACLsRequestFilter) { row.Operation = 15 }), ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := b.describedNames(3, c.filter); got != c.want {
				t.Errorf("found %s, want %s", got, c.want)
			}
		})
	}
}

func TestManyFiltersDeleteTheSameACLsAsEachAlone(t *testing.T) {
	filters := []kmsg.DeleteACLsRequestFilter{
		filterRow(named("orders")), filterRow(named("none")), filterRow(named("ord")),
		filterRow(named("orders"), func(row *kmsg.DeleteACLsRequestFilter) { row.ResourcePatternType = kmsg.ACLResourcePatternTypeMatch }),
		filterRow(func(row *kmsg.DeleteACLsRequestFilter) { row.Principal = new("User:bob") }),
		filterRow(named("kept"), func(row *kmsg.DeleteACLsRequestFilter) { row.Operation = kmsg.ACLOperationWrite }),
	}
	b := newBench(t, ruled)
	ask[*kmsg.CreateACLsResponse](b, newRules(3,
		sampleRule(),
		sampleRule(func(r *auth.Rule) { r.Name = "kept" }),
		sampleRule(func(r *auth.Rule) { r.Name, r.Pattern = "ord", auth.Prefixed }),
		sampleRule(func(r *auth.Rule) { r.Principal = "User:bob" }),
	))
	var matched []int
	for _, result := range ask[*kmsg.DeleteACLsResponse](b, withoutRules(3, filters...)).Results {
		matched = append(matched, len(result.MatchingACLs))
	}
	if want := []int{2, 0, 1, 3, 1, 0}; !slices.Equal(matched, want) {
		t.Errorf("the filters match %v ACLs, want %v", matched, want)
	}
	if left := b.describedNames(3, filterRow()); left != "kept:1" {
		t.Errorf("left: %s", left)
	}
}

func TestCreateACLsWarnsOfAPrincipalThatMatchesNoUser(t *testing.T) {
	var log strings.Builder
	b := newBench(t, ruled, func(s *setup) { s.logger = zerolog.New(&log) })
	odd := sampleRule(func(r *auth.Rule) { r.Principal = "system:serviceaccount:shop:web" })
	rows := ask[*kmsg.CreateACLsResponse](b, newRules(3, sampleRule(), odd)).Results
	if rows[1].ErrorCode != 0 || strings.Count(log.String(), `"level":"warn"`) != 1 || !strings.Contains(log.String(), "write User:system:") {
		t.Errorf("error %d, and the log has %s", rows[1].ErrorCode, log.String())
	}
}

func TestCreateACLsJudges(t *testing.T) {
	cases := []struct {
		name   string
		change func(*auth.Rule)
		says   string // empty: it is made
	}{
		{"cluster", func(r *auth.Rule) { r.Resource, r.Name = auth.Cluster, auth.ClusterName }, ""},
		{"cluster by another name", func(r *auth.Rule) { r.Resource, r.Name = auth.Cluster, "c" }, "The only valid name for the CLUSTER resource is kafka-cluster"},
		{"every cluster", func(r *auth.Rule) { r.Resource, r.Name = auth.Cluster, "*" }, "kafka-cluster"},
		{"no name", func(r *auth.Rule) { r.Name = "" }, "Invalid empty resource name"},
		{"a name that no topic can have", func(r *auth.Rule) { r.Name = "a/b" }, ""},
		{"prefix of everything", func(r *auth.Rule) { r.Name, r.Pattern = "*", auth.Prefixed }, ""},
		{"any resource", func(r *auth.Rule) { r.Resource = auth.AnyResource }, "Invalid resourceType ANY"},
		{"no such resource", func(r *auth.Rule) { r.Resource = 99 }, "Invalid resourceType UNKNOWN"},
		{"any pattern", func(r *auth.Rule) { r.Pattern = auth.AnyPattern }, "Invalid patternType ANY"},
		{"match", func(r *auth.Rule) { r.Pattern = auth.Match }, "Invalid patternType MATCH"},
		{"any operation", func(r *auth.Rule) { r.Operation = auth.AnyOperation }, "Invalid operation ANY"},
		{"negative operation", func(r *auth.Rule) { r.Operation = -1 }, "Invalid operation UNKNOWN"},
		{"any permission", func(r *auth.Rule) { r.Permission = auth.AnyPermission }, "Invalid permissionType ANY"},
		{"a group of people", func(r *auth.Rule) { r.Principal = "Group:ops" }, ""},
		{"no type of principal", func(r *auth.Rule) { r.Principal = "ada" }, "User:ada"},
		{"nobody", func(r *auth.Rule) { r.Principal = "User:" }, "TYPE:NAME"},
		{"a network", func(r *auth.Rule) { r.Host = "10.0.0.0/8" }, ""},
		{"IPv6 as Java writes it", func(r *auth.Rule) { r.Host = "0:0:0:0:0:0:0:1" }, ""},
		{"a host's name", func(r *auth.Rule) { r.Host = "example.com" }, "names are not looked up"},
	}
	b := newBench(t, ruled)
	var rules, made []auth.Rule
	for _, c := range cases {
		rules = append(rules, sampleRule(c.change))
		if c.says == "" {
			made = append(made, sampleRule(c.change))
		}
	}
	rows := ask[*kmsg.CreateACLsResponse](b, newRules(3, rules...)).Results
	for i, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if row := rows[i]; (row.ErrorCode == 42) != (c.says != "") || !strings.Contains(text(row.ErrorMessage), c.says) {
				t.Errorf("error %d %s", row.ErrorCode, text(row.ErrorMessage))
			}
		})
	}
	if !slices.Equal(b.policies.Current().Rules, made) {
		t.Errorf("made %v", b.policies.Current().Rules)
	}
}

func TestACLsAuthorization(t *testing.T) {
	for name, c := range map[string]struct {
		choose           func(*setup)
		describes, alter int16
	}{
		"nothing is allowed":    {without("DESCRIBE CLUSTER kafka-cluster", "ALTER CLUSTER kafka-cluster"), 31, 31},
		"only to look":          {without("ALTER CLUSTER kafka-cluster"), 0, 31},
		"without an authorizer": {func(*setup) {}, 54, 54},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, c.choose)
			if got := ask[*kmsg.DescribeACLsResponse](b, lookForRules(3, filterRow())).ErrorCode; got != c.describes {
				t.Errorf("describe: error %d, want %d", got, c.describes)
			}
			for _, row := range ask[*kmsg.CreateACLsResponse](b, newRules(3, sampleRule(), auth.Rule{})).Results {
				if row.ErrorCode != c.alter {
					t.Errorf("create: error %d, want %d", row.ErrorCode, c.alter)
				}
			}
			if rows := ask[*kmsg.DeleteACLsResponse](b, withoutRules(3, filterRow())).Results; len(rows) != 1 || rows[0].ErrorCode != c.alter {
				t.Errorf("delete: %+v, want %d", rows, c.alter)
			}
			if b.policies.Current().Generation != 0 {
				t.Error("it has changed something")
			}
		})
	}
}
