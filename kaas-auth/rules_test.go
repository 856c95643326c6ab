package auth_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// rule reads "allow User:ada READ TOPIC orders", with an optional host behind it. A name that ends
// with … is a prefix.
func rule(t testing.TB, text string) auth.Rule {
	t.Helper()
	f := strings.Fields(text)
	r := auth.Rule{Principal: f[1], Name: f[4], Pattern: auth.Literal, Host: auth.Wildcard}
	for _, err := range []error{
		r.Permission.UnmarshalText([]byte(f[0])), r.Operation.UnmarshalText([]byte(f[2])), r.Resource.UnmarshalText([]byte(f[3])),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if prefix, is := strings.CutSuffix(r.Name, "…"); is {
		r.Name, r.Pattern = prefix, auth.Prefixed
	}
	if len(f) > 5 {
		r.Host = f[5]
	}
	return r
}

func rules(t testing.TB, texts ...string) []auth.Rule {
	t.Helper()
	var all []auth.Rule
	for _, text := range texts {
		all = append(all, rule(t, text))
	}
	return all
}

func TestRules(t *testing.T) {
	ada := auth.Subject{Principal: "User:ada", Groups: []string{"Group:ops"}, Addr: netip.MustParseAddr("10.1.2.3")}
	nowhere := auth.Subject{Principal: "User:ada"}
	anonymous := auth.Subject{Principal: auth.Anonymous, Addr: netip.MustParseAddr("::1")}
	cases := []struct {
		name    string
		rules   []string
		subject auth.Subject
		ask     string // operation, type, name
		want    bool
	}{
		{"no rule", nil, ada, "READ TOPIC orders", false},
		{"literal", []string{"allow User:ada READ TOPIC orders"}, ada, "READ TOPIC orders", true},
		{"another name", []string{"allow User:ada READ TOPIC orders"}, ada, "READ TOPIC orders2", false},
		{"another type", []string{"allow User:ada READ TOPIC orders"}, ada, "READ GROUP orders", false},
		{"another user", []string{"allow User:Ada READ TOPIC orders"}, ada, "READ TOPIC orders", false},
		{"wildcard", []string{"allow User:ada READ TOPIC *"}, ada, "READ TOPIC orders", true},
		{"prefix", []string{"allow User:ada READ TOPIC ord…"}, ada, "READ TOPIC orders", true},
		{"prefix of another name", []string{"allow User:ada READ TOPIC ord…", "allow User:ada READ TOPIC orderz…"}, ada, "READ TOPIC or", false},
		{"the prefix * is no wildcard", []string{"allow User:ada READ TOPIC *…"}, ada, "READ TOPIC orders", false},
		{"everybody", []string{"allow User:* READ TOPIC orders"}, ada, "READ TOPIC orders", true},
		{"everybody is anonymous, too", []string{"allow User:* READ TOPIC orders"}, anonymous, "READ TOPIC orders", true},
		{"a group", []string{"allow Group:ops READ TOPIC orders"}, ada, "READ TOPIC orders", true},
		{"no group stands for all", []string{"allow Group:* READ TOPIC orders"}, ada, "READ TOPIC orders", false},
		{"ALL", []string{"allow User:ada ALL TOPIC orders"}, ada, "ALTER_CONFIGS TOPIC orders", true},
		{"READ implies DESCRIBE", []string{"allow User:ada READ TOPIC orders"}, ada, "DESCRIBE TOPIC orders", true},
		{"ALTER_CONFIGS implies DESCRIBE_CONFIGS", []string{"allow User:ada ALTER_CONFIGS TOPIC orders"}, ada, "DESCRIBE_CONFIGS TOPIC orders", true},
		{"CREATE implies nothing", []string{"allow User:ada CREATE TOPIC orders"}, ada, "DESCRIBE TOPIC orders", false},
		{"a deny wins", []string{"allow User:ada ALL TOPIC orders", "deny User:* READ TOPIC ord…"}, ada, "READ TOPIC orders", false},
		{"denied READ leaves DESCRIBE", []string{"allow User:ada ALL TOPIC orders", "deny User:ada READ TOPIC *"}, ada, "DESCRIBE TOPIC orders", true},
		{"denied DESCRIBE leaves READ", []string{"allow User:ada READ TOPIC orders", "deny User:ada DESCRIBE TOPIC *"}, ada, "READ TOPIC orders", true},
		{"denied ALL", []string{"allow User:ada READ TOPIC orders", "deny Group:ops ALL TOPIC o…"}, ada, "DESCRIBE TOPIC orders", false},
		{"host", []string{"allow User:ada READ TOPIC orders 10.1.2.3"}, ada, "READ TOPIC orders", true},
		{"another host", []string{"allow User:ada READ TOPIC orders 10.1.2.4"}, ada, "READ TOPIC orders", false},
		{"network", []string{"allow User:ada READ TOPIC orders 10.1.0.0/16"}, ada, "READ TOPIC orders", true},
		{"another network", []string{"allow User:ada READ TOPIC orders 10.2.0.0/16", "allow User:ada READ TOPIC orders fe80::/64"}, ada, "READ TOPIC orders", false},
		{"a name is no host", []string{"allow User:ada READ TOPIC orders localhost"}, anonymous, "READ TOPIC orders", false},
		{"Java's IPv6", []string{"allow User:* READ TOPIC orders 0:0:0:0:0:0:0:1"}, anonymous, "READ TOPIC orders", true},
		{"unknown host, allowed", []string{"allow User:ada READ TOPIC orders 10.1.2.3"}, nowhere, "READ TOPIC orders", false},
		{"denied network in the notation of IPv6", []string{"allow User:ada READ TOPIC orders", "deny User:ada READ TOPIC orders ::ffff:10.0.0.0/104"}, ada, "READ TOPIC orders", false},
		{"unknown host, denied", []string{"allow User:ada READ TOPIC orders", "deny User:ada READ TOPIC orders 10.0.0.0/8"}, nowhere, "READ TOPIC orders", false},
		{"super user", []string{"deny User:* ALL TOPIC *"}, auth.Subject{Principal: "User:root"}, "DELETE TOPIC orders", true},
		{"super group", []string{"deny User:* ALL TOPIC *"}, auth.Subject{Principal: "User:bob", Groups: []string{"Group:wheel"}}, "DELETE TOPIC orders", true},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			decides := auth.NewRules(rules(t, c.rules...), auth.RulesOptions{SuperUsers: []string{"User:root", "Group:wheel"}})
			asked := rule(t, "allow User:x "+c.ask)
			if got := decides.Authorize(&c.subject, asked.Operation, auth.Resource{Type: asked.Resource, Name: asked.Name}); got != c.want {
				t.Errorf("got %t", got)
			}
		})
	}
}

func TestAuthorizeAny(t *testing.T) {
	ada := &auth.Subject{Principal: "User:ada"}
	cases := []struct {
		name  string
		rules []string
		want  bool
	}{
		{"no rule", nil, false},
		{"one topic", []string{"allow User:ada WRITE TOPIC orders"}, true},
		{"another operation", []string{"allow User:ada READ TOPIC orders"}, false},
		{"ALL", []string{"allow User:ada ALL TOPIC orders"}, true},
		{"same name denied", []string{"allow User:ada WRITE TOPIC orders", "deny User:* ALL TOPIC orders"}, false},
		{"a prefix denied", []string{"allow User:ada WRITE TOPIC orders", "deny User:ada WRITE TOPIC ord…"}, false},
		{"a longer prefix denied", []string{"allow User:ada WRITE TOPIC ord…", "deny User:ada WRITE TOPIC orders…"}, true},
		{"one name of a prefix denied", []string{"allow User:ada WRITE TOPIC ord…", "deny User:ada WRITE TOPIC ord"}, true},
		{"all denied", []string{"allow User:ada WRITE TOPIC *", "deny User:ada WRITE TOPIC *"}, false},
		{"denied for another operation", []string{"allow User:ada WRITE TOPIC orders", "deny User:ada READ TOPIC *"}, true},
		{"wildcard beside denied prefixes", []string{"allow User:ada WRITE TOPIC *", "deny User:ada WRITE TOPIC a…"}, true},
	}
	for _, c := range cases {
		if got := auth.NewRules(rules(t, c.rules...), auth.RulesOptions{}).AuthorizeAny(ada, auth.Write, auth.Topic); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
	if !auth.NewRules(nil, auth.RulesOptions{SuperUsers: []string{"User:ada"}}).AuthorizeAny(ada, auth.Write, auth.Topic) {
		t.Error("a super user may not")
	}
}

func TestAllowUnruled(t *testing.T) {
	ada := &auth.Subject{Principal: "User:ada"}
	decides := auth.NewRules(rules(t, "allow User:bob READ TOPIC orders", "deny User:bob WRITE TOPIC pay… 10.0.0.1"), auth.RulesOptions{AllowUnruled: true})
	for name, want := range map[string]bool{"orders": false, "payments": false, "others": true} {
		if got := decides.Authorize(ada, auth.Delete, auth.Resource{Type: auth.Topic, Name: name}); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if !decides.Authorize(ada, auth.Delete, auth.Resource{Type: auth.Cluster, Name: auth.ClusterName}) {
		t.Error("nobody has a rule for the cluster, and it is refused")
	}
	if !decides.AuthorizeAny(ada, auth.Write, auth.Topic) {
		t.Error("there are topics without a rule")
	}
	everything := auth.NewRules(rules(t, "allow User:bob READ TOPIC *"), auth.RulesOptions{AllowUnruled: true})
	if everything.AuthorizeAny(ada, auth.Write, auth.Topic) {
		t.Error("there is a rule for every topic")
	}
}

// model decides by a look at each rule.
type model struct {
	rules   []auth.Rule
	options auth.RulesOptions
}

func (m model) Authorize(s *auth.Subject, op auth.Operation, on auth.Resource) bool {
	who := append([]string{s.Principal}, s.Groups...)
	if slices.ContainsFunc(who, func(p string) bool { return slices.Contains(m.options.SuperUsers, p) }) {
		return true
	}
	implies := map[auth.Operation][]auth.Operation{
		auth.Describe:        {auth.Read, auth.Write, auth.Delete, auth.Alter},
		auth.DescribeConfigs: {auth.AlterConfigs},
	}
	ruled, allowed := false, false
	for _, r := range m.rules {
		if r.Resource != on.Type || !covers(r, on.Name) {
			continue
		}
		ruled = true
		if !slices.Contains(append(who, auth.WildcardPrincipal), r.Principal) || !within(r.Host, s.Addr) {
			continue
		}
		same := r.Operation == op || r.Operation == auth.All
		if same && r.Permission == auth.Deny {
			return false
		}
		allowed = allowed || r.Permission == auth.Allow && (same || slices.Contains(implies[op], r.Operation))
	}
	return allowed || !ruled && m.options.AllowUnruled
}

func covers(r auth.Rule, name string) bool {
	f := auth.AnyRule()
	f.Pattern, f.Name = auth.Match, &name
	return f.Matches(r)
}

func within(host string, client netip.Addr) bool {
	network, err := netip.ParsePrefix(host)
	return host == auth.Wildcard || host == client.String() || err == nil && network.Contains(client)
}

func TestRulesDecideAsTheModel(t *testing.T) {
	seed := uint64(time.Now().UnixNano())
	t.Log("seed", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	one := func(of ...string) string { return of[random.IntN(len(of))] }
	name := func() string {
		letters := make([]byte, 1+random.IntN(5))
		for i := range letters {
			letters[i] = "ab"[random.IntN(2)]
		}
		return string(letters)
	}
	operations := []auth.Operation{
		auth.All, auth.Read, auth.Write, auth.Create, auth.Delete, auth.Alter, auth.Describe, auth.DescribeConfigs, auth.AlterConfigs,
	}
	addresses := []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.1.1"), netip.MustParseAddr("fd00::1")}
	for range 300 {
		m := model{options: auth.RulesOptions{AllowUnruled: random.IntN(2) == 0, SuperUsers: []string{"User:root"}}}
		for range random.IntN(40) {
			r := auth.Rule{
				Resource: auth.Topic + auth.ResourceType(random.IntN(2)), Name: name(), Pattern: auth.Literal + auth.PatternType(random.IntN(2)),
				Principal: one("User:ada", "User:bob", "User:root", auth.WildcardPrincipal, "Group:x", "Group:y"),
				Host:      one("*", "*", "10.0.0.1", "10.0.0.0/24", "10.0.0.0/8", "fd00::/8", "nowhere"),
				Operation: operations[random.IntN(len(operations))], Permission: auth.Deny,
			}
			if random.IntN(8) == 0 {
				r.Name = auth.Wildcard
			}
			if random.IntN(4) > 0 {
				r.Permission = auth.Allow
			}
			m.rules = append(m.rules, r)
		}
		decides := auth.NewRules(m.rules, m.options)
		// The next lists lose some rules and get them back, at the end and in another order.
		all := m.rules
		for range random.IntN(4) {
			next := slices.DeleteFunc(slices.Clone(all), func(auth.Rule) bool { return random.IntN(10) == 0 })
			if len(all) > 0 {
				next = append(next, all[random.IntN(len(all))])
			}
			replaced := decides.Replace(m.rules, next)
			if random.IntN(4) > 0 { // otherwise the earlier Rules must be unchanged
				decides, m.rules = replaced, next
			}
		}
		for range 200 {
			s := auth.Subject{Principal: one("User:ada", "User:bob", "User:eve", "User:root"), Addr: addresses[random.IntN(len(addresses))]}
			if random.IntN(2) == 0 {
				s.Groups = []string{"Group:x", "Group:y"}[random.IntN(2):]
			}
			op, on := operations[1+random.IntN(len(operations)-1)], auth.Resource{Type: auth.Topic + auth.ResourceType(random.IntN(3)), Name: name()}
			if got, want := decides.Authorize(&s, op, on), m.Authorize(&s, op, on); got != want {
				t.Fatalf("%+v %s %+v: got %t, the model says %t, by %+v", s, op, on, got, want, m)
			}
		}
	}
}

// BenchmarkAuthorize asks for a thousand clients in turn.
func BenchmarkAuthorize(b *testing.B) {
	const users, clients, each = 10_000, 1000, 10
	var all []auth.Rule
	for user := range users {
		for i := range each {
			all = append(all, auth.Rule{
				Resource: auth.Topic, Name: fmt.Sprintf("team-%d.topic-%d", user, i), Pattern: auth.Literal + auth.PatternType(i%2),
				Principal: fmt.Sprintf("User:%d", user), Host: auth.Wildcard, Operation: auth.Read, Permission: auth.Allow,
			})
		}
	}
	each10 := auth.NewRules(all, auth.RulesOptions{})
	for i := range all {
		all[i].Principal = auth.WildcardPrincipal
	}
	together := auth.NewRules(all, auth.RulesOptions{})
	subjects, topics := make([]auth.Subject, clients), make([]string, clients)
	for i := range subjects {
		subjects[i] = auth.Subject{Principal: fmt.Sprintf("User:%d", i), Addr: netip.MustParseAddr("10.0.0.1")}
		topics[i] = fmt.Sprintf("team-%d.topic-%d", i, i%each)
	}
	for _, c := range []struct {
		name  string
		rules *auth.Rules
	}{{"10 rules for each of 10,000 users", each10}, {"100,000 rules for everybody", together}} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			i := 0
			for b.Loop() {
				i = (i + 1) % clients
				if !c.rules.Authorize(&subjects[i], auth.Read, auth.Resource{Type: auth.Topic, Name: topics[i]}) {
					b.Fatal("refused")
				}
			}
		})
	}
}
