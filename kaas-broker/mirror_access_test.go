package broker_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// playSecured gives both clusters an authorizer. The source lets amy and bob read, and limits amy.
func playSecured(t *testing.T, brokers int, play func(m *mirrored)) {
	t.Helper()
	settings := []string{"authorizer.class.name=" + config.StandardAuthorizer, "super.users=User:ANONYMOUS;" + administrator.Principal}
	m := &mirrored{sourceSettings: settings}
	m.play(t, brokers, func(m *mirrored) {
		must.Succeed(m.t, users.AddRules(m.t.Context(), m.there, []auth.Rule{reader("amy"), reader("bob")}))
		m.limitThere("amy", 1000)
		play(m)
	}, settings...)
}

func reader(user string) auth.Rule {
	return auth.Rule{Resource: auth.Topic, Name: "in", Pattern: auth.Literal, Principal: "User:" + user, Host: "*", Operation: auth.Read, Permission: auth.Allow}
}

func (m *mirrored) changePolicy(at *node, edit func(*policy.Policy)) {
	m.t.Helper()
	_, err := at.parts.Cluster.Policies().Change(m.t.Context(), func(next *policy.Policy) error {
		edit(next)
		return nil
	})
	must.Succeed(m.t, err)
}

func (m *mirrored) limitThere(user string, rate float64) {
	m.changePolicy(m.source, func(p *policy.Policy) {
		p.Quotas = []auth.Quota{{Entity: auth.Entity{User: user}, Limits: map[string]float64{auth.FetchByteRate: rate}}}
	})
}

func (m *mirrored) revokeThere(user string) {
	m.t.Helper()
	must.Succeed(m.t, users.RemoveRules(m.t.Context(), m.there, []auth.Rule{reader(user)}))
}

// expectAccess gives the mirror time, and checks the principals with ACLs and the limits here.
func (m *mirrored) expectAccess(want string) {
	m.t.Helper()
	time.Sleep(30 * time.Second) // virtual
	p := m.at.parts.Policies.Current()
	var got []string
	for _, r := range p.Rules {
		got = append(got, strings.TrimPrefix(r.Principal, "User:"))
	}
	slices.Sort(got)
	for _, q := range p.Quotas {
		got = append(got, fmt.Sprint(q.Entity.User, "=", q.Limits[auth.FetchByteRate]))
	}
	if strings.Join(got, " ") != want {
		m.t.Fatalf("this cluster has %q, want %q", got, want)
	}
}

func (m *mirrored) awaitWarning(text string) {
	m.t.Helper()
	m.await(func(s adminapi.MirrorStatus) bool { return strings.Contains(fmt.Sprint(s.Warnings), text) })
}

// failAccess makes the source's answers about ACLs, quotas and users empty, with an error code.
func (m *mirrored) failAccess(code int16) {
	m.edit(func(response kmsg.Response) {
		switch r := response.(type) {
		case *kmsg.DescribeACLsResponse:
			r.ErrorCode, r.Resources = code, nil
		case *kmsg.DescribeClientQuotasResponse:
			r.ErrorCode, r.Entries = code, nil
		case *kmsg.DescribeUserSCRAMCredentialsResponse:
			r.ErrorCode, r.Results = code, nil
		}
	})
}

func TestMirrorCheckComparesAccessBothWays(t *testing.T) {
	testtier.Change(t)
	playSecured(t, 1, func(m *mirrored) {
		m.create()
		m.changePolicy(m.at, func(p *policy.Policy) {
			p.Rules = []auth.Rule{reader("amy"), reader("eve")}
			p.Users["eve"] = policy.Verifiers{auth.ScramSHA512: {Iterations: 4096}}
			p.Quotas = []auth.Quota{{Entity: auth.Entity{User: "amy"}, Limits: map[string]float64{auth.FetchByteRate: 5, auth.ProduceByteRate: 7}}}
		})
		differences := map[adminapi.FindingKind]string{
			adminapi.ACLsMissing: "[User:bob]", adminapi.ACLsOnlyHere: "[User:eve ALLOW READ TOPIC LITERAL in]", adminapi.UsersOnlyHere: "[eve]",
			adminapi.QuotasMissing: "[user=amy consumer_byte_rate=1000]", adminapi.QuotasOnlyHere: "[user=amy producer_byte_rate=7]",
		}
		for kind, want := range differences {
			if got := m.findings(kind); !strings.Contains(got, want) {
				m.t.Errorf("%s: %s, want %s", kind, got, want)
			}
		}
		for _, failure := range []*kerr.Error{kerr.ClusterAuthorizationFailed, kerr.UnknownServerError, kerr.SecurityDisabled} {
			m.failAccess(failure.Code)
			for _, subject := range []string{"ACLs", "SCRAM users", "quotas"} {
				if got := m.findings(adminapi.NotChecked); !strings.Contains(got, subject+" could not be checked") {
					m.t.Errorf("%s: %s count as compared: %s", failure.Message, subject, got)
				}
			}
			for kind := range differences {
				if got := m.findings(kind); got != "[]" {
					m.t.Errorf("%s: %s", failure.Message, got)
				}
			}
		}
	})
}

func TestMirrorFollowsAccessUntilItsPromotion(t *testing.T) {
	testtier.Change(t)
	playSecured(t, 1, func(m *mirrored) {
		m.changePolicy(m.at, func(p *policy.Policy) { p.Rules = []auth.Rule{reader("local")} })
		m.create()
		m.expectAccess("local")
		must.Succeed(m.t, m.change(adminapi.KeyFollowACLs, "true"))
		m.expectAccess("amy bob local amy=1000")
		before := m.at.parts.Policies.Current().Version
		m.expectAccess("amy bob local amy=1000")
		if after := m.at.parts.Policies.Current().Version; after != before {
			m.t.Errorf("an idle mirror has changed the policy from version %v to %v", before, after)
		}

		must.Succeed(m.t, m.change(adminapi.KeyPaused, "true"))
		m.revokeThere("bob")
		m.limitThere("bob", 2000)
		m.expectAccess("amy bob local amy=1000")
		must.Succeed(m.t, m.change(adminapi.KeyPaused, "false"))
		m.expectAccess("amy local bob=2000")

		must.Succeed(m.t, m.change(adminapi.KeyForcePromote, adminapi.AllTopics))
		must.Succeed(m.t, users.AddRules(m.t.Context(), m.there, []auth.Rule{reader("eve")}))
		m.revokeThere("amy")
		m.expectAccess("amy local bob=2000")
		must.Succeed(m.t, m.change(adminapi.KeyDelete, "true"))
		m.expectAccess("amy local bob=2000")
	})
}

func TestPlannedPromotionGetsTheLastRevocation(t *testing.T) {
	testtier.Change(t)
	playSecured(t, 1, func(m *mirrored) {
		m.create(adminapi.KeyFollowACLs, "true")
		m.expectAccess("amy bob amy=1000")
		m.revokeThere("bob")
		m.promoteAll()
		m.expectAccess("amy amy=1000")
	})
}

func TestMirrorRemovesNoAccessWithoutAnAnswer(t *testing.T) {
	testtier.Change(t)
	for name, c := range map[string]struct {
		cause   func(*mirrored)
		warning string
		stalls  bool
	}{
		"empty":         {func(m *mirrored) { m.failAccess(0) }, "lists no ACL", false},
		"denied":        {func(m *mirrored) { m.failAccess(kerr.ClusterAuthorizationFailed.Code) }, "give the mirror's user", true},
		"no authorizer": {func(m *mirrored) { m.failAccess(kerr.SecurityDisabled.Code) }, "has no authorizer", true},
		"unreachable":   {func(m *mirrored) { m.cut(m.at, m.source) }, "revocations are missed", true},
		"another cluster": {func(m *mirrored) {
			editing(func(r *kmsg.MetadataResponse) { r.ClusterID = new("other") })(m)
			m.revokeThere("bob")
		}, "another cluster", false},
	} {
		t.Run(name, func(t *testing.T) {
			playSecured(t, 1, func(m *mirrored) {
				m.create(adminapi.KeyFollowACLs, "true")
				m.expectAccess("amy bob amy=1000")
				c.cause(m)
				m.expectAccess("amy bob amy=1000")
				m.awaitWarning(c.warning)
				if c.stalls {
					m.awaitProblem(declare.MirrorStalled)
				}
			})
		})
	}
}

func TestNextControllerRevokesWhatItsPredecessorCopied(t *testing.T) {
	testtier.Change(t)
	playSecured(t, 3, func(m *mirrored) {
		m.create(adminapi.KeyFollowACLs, "true")
		m.expectAccess("amy bob amy=1000")
		m.activeController().process.Kill()
		m.revokeThere("bob")
		m.expectAccess("amy amy=1000")
	})
}

func TestWhichMirrorsMayFollowAccess(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 1, func(m *mirrored) {
		m.expectError(m.tryCreate(adminapi.KeyFollowACLs, "true"), kerr.InvalidConfig, "no authorizer")
	})
	playMirrored(t, 1, func(m *mirrored) {
		m.create()
		m.expectError(m.change(adminapi.KeyFollowACLs, "true"), kerr.InvalidConfig, "open it to every client")
	}, "authorizer.class.name="+config.StandardAuthorizer, "allow.everyone.if.no.acl.found=true")
	playSecured(t, 1, func(m *mirrored) {
		term := m.at.term.Load()
		declared := declare.DeclaredMirror{Name: "other", Source: []byte(sourceProperties), Topics: "none", FollowACLs: true}
		must.Succeed(m.t, term.DeclareMirror(m.t.Context(), declared))
		m.expectAccess("amy bob amy=1000")
		m.expectError(m.tryCreate(adminapi.KeyFollowACLs, "true"), kerr.InvalidConfig, "only one mirror")
		m.create()
		m.expectError(m.change(adminapi.KeyFollowACLs, "true"), kerr.InvalidConfig, "only one mirror")
		declared.FollowACLs = false
		must.Succeed(m.t, term.DeclareMirror(m.t.Context(), declared))
		must.Succeed(m.t, m.change(adminapi.KeyFollowACLs, "true"))
	})
}

func TestMirrorCheckNamesLocalAccessOnlyWithDescribe(t *testing.T) {
	testtier.Change(t)
	playSecured(t, 1, func(m *mirrored) {
		m.create()
		grant := auth.Rule{
			Resource: auth.Cluster, Name: auth.ClusterName, Pattern: auth.Literal, Principal: "User:viewer", Host: "*",
			Operation: auth.DescribeConfigs, Permission: auth.Allow,
		}
		m.changePolicy(m.at, func(p *policy.Policy) { p.Rules = []auth.Rule{grant, reader("eve")} })
		request := adminapi.OpCheckMirror.Request(adminapi.MirrorCheck{Name: mirrorName}, time.Minute)
		findings, err := adminapi.OpCheckMirror.Result(m.requestAs(auth.Subject{Principal: "User:viewer"}, m.at, request))
		if got := fmt.Sprint(findings); err != nil || !strings.Contains(got, string(adminapi.ACLsOnlyHere)) || strings.Contains(got, "User:eve") {
			m.t.Errorf("findings %s, error %v", got, err)
		}
	})
}
