package api_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// access is what one kind of request asks for, in this order. There is a list of them in
// access_test.go.
type access struct {
	name    string
	request kmsg.Request
	needs   []need
}

// need is one right. Each of its ways will do, written as "READ TOPIC orders".
type need struct {
	ways []string
	// without is the error code of a client without it; 0 where the answer only leaves out what
	// the client may not know of, which it names as hidden.
	without int16
	hidden  string
}

// refusals are the codes that say that a client may not do something.
var refusals = []int16{29, 30, 31, 53}

// TestAuthorization goes through every API: what it asks for is enough, as literal names and as
// prefixes; without one of it, or with a deny rule, the client gets the code that belongs to it.
func TestAuthorization(t *testing.T) {
	decides, audited := &rulesOf{}, newAuditTrail()
	b := groupBench(t, deletable, func(s *setup) {
		s.authorizer, s.audit = decides, audited.log
		s.groups.Features = func() coordinator.Features { return coordinator.Features{ShareGroups: true, StreamsGroups: true} }
	})
	table := everyAccess(t, b)
	for key := range b.rows {
		if !slices.ContainsFunc(table, func(a access) bool { return a.request.Key() == key }) {
			t.Errorf("%s: add to everyAccess what it asks for", kmsg.NameForKey(key))
		}
	}
	for _, a := range table {
		t.Run(strings.TrimSpace(kmsg.NameForKey(a.request.Key())+" "+a.name), func(t *testing.T) {
			if _, served := b.rows[a.request.Key()]; !served {
				t.Skip("this API is not served")
			}
			check := &accessCheck{b: b, decides: decides, audited: audited, access: a}
			check.allowed(t)
			check.missing(t)
			check.denied(t)
		})
	}
}

// rulesOf decides by rules that a test exchanges. The zero value allows everything.
type rulesOf struct{ atomic.Pointer[auth.Rules] }

func (r *rulesOf) Authorize(s *auth.Subject, op auth.Operation, on auth.Resource) bool {
	rules := r.Load()
	return rules == nil || rules.Authorize(s, op, on)
}

func (r *rulesOf) AuthorizeAny(s *auth.Subject, op auth.Operation, t auth.ResourceType) bool {
	rules := r.Load()
	return rules == nil || rules.AuthorizeAny(s, op, t)
}

// accessCheck sends one request under many sets of rules.
type accessCheck struct {
	b       *bench
	decides *rulesOf
	audited *auditTrail
	access
}

// ruleFor is an ACL of the wildcard principal for a way such as "READ TOPIC orders".
func ruleFor(t *testing.T, way string, permission auth.Permission, pattern auth.PatternType) auth.Rule {
	t.Helper()
	words := strings.Fields(way)
	r := auth.Rule{Name: words[2], Pattern: pattern, Principal: auth.WildcardPrincipal, Host: auth.Wildcard, Permission: permission}
	must.Succeed(t, r.Operation.UnmarshalText([]byte(words[0])))
	must.Succeed(t, r.Resource.UnmarshalText([]byte(words[1])))
	if pattern == auth.Prefixed && r.Name != auth.Wildcard {
		r.Name = r.Name[:len(r.Name)-1]
	}
	return r
}

// allowed gives exactly what is needed, in each way.
func (c *accessCheck) allowed(t *testing.T) {
	for _, pattern := range []auth.PatternType{auth.Literal, auth.Prefixed} {
		var first []auth.Rule
		for _, n := range c.needs {
			first = append(first, ruleFor(t, n.ways[0], auth.Allow, pattern))
		}
		c.expect(t, "with what it needs", first, 0, "")
		for i, n := range c.needs {
			for _, way := range n.ways[1:] {
				rules := slices.Clone(first)
				rules[i] = ruleFor(t, way, auth.Allow, pattern)
				c.expect(t, "with "+way, rules, 0, "")
			}
		}
	}
}

// missing gives only what is asked for before each need: the first that is missing decides.
func (c *accessCheck) missing(t *testing.T) {
	var before []auth.Rule
	for _, n := range c.needs {
		c.expect(t, "without "+n.ways[0], before, n.without, n.hidden)
		before = append(before, ruleFor(t, n.ways[0], auth.Allow, auth.Literal))
	}
}

// denied gives everything but one need.
func (c *accessCheck) denied(t *testing.T) {
	var everything []auth.Rule
	for kind := auth.Topic; kind <= auth.User; kind++ {
		everything = append(everything, ruleFor(t, "ALL "+kind.String()+" *", auth.Allow, auth.Literal))
	}
	for _, n := range c.needs {
		for _, pattern := range []auth.PatternType{auth.Literal, auth.Prefixed} {
			rules := slices.Clone(everything)
			for _, way := range n.ways {
				if strings.HasSuffix(way, " *") {
					pattern = auth.Literal // no prefix stands for all
				}
				rules = append(rules, ruleFor(t, way, auth.Deny, pattern))
			}
			c.expect(t, "denied "+n.ways[0], rules, n.without, n.hidden)
		}
	}
}

// expect sends the request under the rules. Without a code and anything hidden it has to be
// answered as if there were no rules.
func (c *accessCheck) expect(t *testing.T, when string, rules []auth.Rule, code int16, hidden string) {
	t.Helper()
	c.decides.Store(auth.NewRules(rules, auth.RulesOptions{}))
	answer, err := json.Marshal(ask[kmsg.Response](c.b, c.request))
	must.Succeed(t, err)
	c.audited.expectDenial(t, when, code != 0)
	var tree any
	must.Succeed(t, json.Unmarshal(answer, &tree))
	var want []int16
	if code != 0 {
		want = []int16{code}
	}
	if got := refusalsIn(tree, nil); !slices.Equal(got, want) {
		t.Errorf("%s: refused with %v, want %v: %s", when, got, want, answer)
	}
	for _, n := range c.needs {
		if n.hidden == "" || code != 0 {
			continue
		}
		if reported := strings.Contains(string(answer), fmt.Sprintf("%q", n.hidden)); reported == (n.hidden == hidden) {
			t.Errorf("%s: %s told: %t: %s", when, n.hidden, reported, answer)
		}
	}
}

// refusalsIn adds each code that refuses something, wherever it stands in an answer.
func refusalsIn(tree any, found []int16) []int16 {
	switch node := tree.(type) {
	case []any:
		for _, element := range node {
			found = refusalsIn(element, found)
		}
	case map[string]any:
		for name, value := range node {
			code, is := value.(float64)
			if name == "ErrorCode" && is && slices.Contains(refusals, int16(code)) && !slices.Contains(found, int16(code)) {
				found = append(found, int16(code))
			}
			found = refusalsIn(value, found)
		}
	}
	return found
}

// A parked fetch does not go on with a right that was taken away meanwhile.
func TestFetchLosesItsRight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		decides := &rulesOf{}
		b := newBench(t, func(s *setup) { s.authorizer = decides })
		for _, version := range []int16{12, 16} {
			decides.Store(nil)
			request := fetchRequest(version, b.topic(fmt.Sprint("t", version), 1), 0, 0)
			request.MaxWaitMillis = int32(time.Hour.Milliseconds())
			go func() {
				time.Sleep(time.Minute)
				decides.Store(auth.NewRules([]auth.Rule{ruleFor(t, "WRITE TOPIC *", auth.Allow, auth.Literal)}, auth.RulesOptions{}))
				b.write(fmt.Sprint("t", version), 0, "secret")
			}()
			began := time.Now()
			row := b.fetch(request).Topics[0].Partitions[0]
			if row.ErrorCode != 29 || len(row.RecordBatches) > 0 || time.Since(began) != time.Minute {
				t.Errorf("v%d: after %v %+v", version, time.Since(began), row)
			}
		}
	})
}

// A client that may not describe the cluster sees no authorized operation on it, whatever else is
// allowed.
func TestClusterOperationsNeedDescribe(t *testing.T) {
	decides := &rulesOf{}
	b := newBench(t, func(s *setup) { s.authorizer = decides })
	for way, want := range map[string]int32{"CREATE" + onCluster: 0, "ALTER" + onCluster: 1<<auth.Alter | 1<<auth.Describe} {
		decides.Store(auth.NewRules([]auth.Rule{ruleFor(t, way, auth.Allow, auth.Literal)}, auth.RulesOptions{}))
		described, metadata := kmsg.NewPtrDescribeClusterRequest(), metadataRequest(10)
		described.IncludeClusterAuthorizedOperations, metadata.IncludeClusterAuthorizedOperations = true, true
		if got := ask[*kmsg.DescribeClusterResponse](b, described).ClusterAuthorizedOperations; got != want {
			t.Errorf("%s: DescribeCluster tells %d", way, got)
		}
		if got := ask[*kmsg.MetadataResponse](b, metadata).AuthorizedOperations; got != want {
			t.Errorf("%s: Metadata tells %d", way, got)
		}
	}
}

// The cursor of a full page names a topic that the client may describe, or there is none.
func TestCursorHidesTopics(t *testing.T) {
	decides := &rulesOf{}
	b := newBench(t, func(s *setup) { s.authorizer = decides })
	for _, name := range []string{"a", "b-secret", "c", "d-secret"} {
		b.topic(name, 1)
	}
	decides.Store(auth.NewRules([]auth.Rule{
		ruleFor(t, "DESCRIBE TOPIC a", auth.Allow, auth.Literal), ruleFor(t, "DESCRIBE TOPIC c", auth.Allow, auth.Literal),
	}, auth.RulesOptions{}))
	request := kmsg.NewPtrDescribeTopicPartitionsRequest()
	request.ResponsePartitionLimit = 1
	first := ask[*kmsg.DescribeTopicPartitionsResponse](b, request)
	if len(first.Topics) != 1 || first.NextCursor == nil || first.NextCursor.Topic != "c" {
		t.Fatalf("the first page has %d topics and the cursor %+v", len(first.Topics), first.NextCursor)
	}
	request.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: first.NextCursor.Topic}
	if last := ask[*kmsg.DescribeTopicPartitionsResponse](b, request); len(last.Topics) != 1 || last.NextCursor != nil {
		t.Errorf("the last page has %d topics and the cursor %+v", len(last.Topics), last.NextCursor)
	}
}
