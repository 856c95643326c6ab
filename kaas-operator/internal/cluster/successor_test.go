package cluster_test

import (
	"crypto/x509"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

const tlsListener = "name: a, port: 9093, tls: true, type: cluster-ip"

// renewCA returns a cluster whose CA has these days left, and was just replaced with a new key.
func renewCA(t *testing.T, api *operatortest.API, days int) (f *fixture, old, renewed *operatortest.CA) {
	t.Helper()
	f, old, renewed = &fixture{API: api, t: t, clusterCA: "mine"}, operatortest.NewCA(t, "ca", nil), operatortest.NewCA(t, "ca", nil)
	extend(t, old, days)
	f.putCA("mine", old)
	f.declare(1, tlsListener)
	f.putCA("mine", renewed)
	f.converge()
	return f, old, renewed
}

// expectSigner checks the brokers' certificate as a client that trusts one CA.
func (f *fixture) expectSigner(when string, ca *operatortest.CA, changing bool) {
	f.t.Helper()
	pair := pki.Pair{Certificate: get(f, "kaas-a-tls", &corev1.Secret{}).Data["tls.crt"]}
	if err := pair.Verify(ca.Certificate, x509.ExtKeyUsageServerAuth); err != nil {
		f.t.Errorf("%s: %v", when, err)
	}
	if meta.IsStatusConditionTrue(f.status().Conditions, "CAChanging") != changing {
		f.t.Errorf("%s: the conditions are %+v", when, f.status().Conditions)
	}
}

func TestNewCAIsPublishedBeforeItIsServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		operatortest.CrashAtEachWrite(t, func(api *operatortest.API) {
			f, old, renewed := renewCA(t, api, 30)
			f.expectSigner("renewed", old, true)
			f.expectReason("ListenersReady", "")
			if !strings.Contains(f.status().Listeners[0].Certificates[0], string(renewed.Certificate)) {
				t.Error("the new CA is not published")
			}
			time.Sleep(13 * pki.Day)
			f.declare(2, tlsListener)
			f.expectSigner("scaled", old, true)
			f.expectTrusted("kaas-a-1.ns.svc")
			time.Sleep(pki.Day)
			f.converge()
			f.expectSigner("after 14 days", renewed, false)
		})
	})
}

func TestWaitForANewCA(t *testing.T) {
	for name, test := range map[string]func(f *fixture, old, renewed *operatortest.CA){
		"is an event": func(f *fixture, _, _ *operatortest.CA) { f.equal("warnings", f.Warnings, "[CAExpiring CAChanging]") },
		"ends before the old CA does": func(f *fixture, _, renewed *operatortest.CA) {
			time.Sleep(2 * pki.Day)
			f.converge()
			f.expectSigner("after half of the time", renewed, false)
		},
		"ends with the bundle": func(f *fixture, _, renewed *operatortest.CA) {
			must.Succeed(f.t, f.Admin.Delete(f.t.Context(), &corev1.Secret{ObjectMeta: named("kaas-cluster-ca-cert")}))
			f.converge()
			f.expectSigner("deleted", renewed, false)
			f.equal("trusted", f.status().Listeners[0].Certificates[0], string(renewed.Certificate))
		},
		"begins again for a third key": func(f *fixture, old, _ *operatortest.CA) {
			time.Sleep(47 * time.Hour)
			f.putCA("mine", operatortest.NewCA(f.t, "ca", nil))
			f.converge()
			time.Sleep(2 * time.Hour)
			f.converge()
			f.expectSigner("two hours after the third key", old, true)
		},
		"ends when the old CA is back": func(f *fixture, old, _ *operatortest.CA) {
			f.putCA("mine", old)
			f.converge()
			f.expectSigner("undone", old, false)
		},
		"leaves no key behind": func(f *fixture, _, _ *operatortest.CA) {
			f.clusterCA = ""
			f.converge()
			f.equal("Secrets", f.names("v1", "Secret"), "[kaas-a-tls kaas-cluster-ca kaas-cluster-ca-cert mine]")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(renewCA(t, operatortest.New(t), 4)) })
		})
	}
}
