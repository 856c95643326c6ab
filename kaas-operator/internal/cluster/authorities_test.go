package cluster_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

// putCA writes the Secret of an administrator's CA, followed by its issuers.
func (f *fixture) putCA(name string, ca *operatortest.CA, issuers ...*operatortest.CA) {
	f.t.Helper()
	secret := &corev1.Secret{ObjectMeta: named(name)}
	_, err := controllerutil.CreateOrUpdate(f.t.Context(), f.Admin, secret, func() error {
		secret.Data = ca.Data()
		for _, issuer := range issuers {
			secret.Data["ca.crt"] = slices.Concat(secret.Data["ca.crt"], issuer.Certificate)
		}
		return nil
	})
	must.Succeed(f.t, err)
}

// expectCAWarning checks the condition CAExpiring. Empty words mean that it must be absent.
func (f *fixture) expectCAWarning(words string) {
	f.t.Helper()
	c := meta.FindStatusCondition(f.status().Conditions, "CAExpiring")
	if (c == nil) != (words == "") || c != nil && !strings.Contains(c.Message, words) {
		f.t.Errorf("CAExpiring is %+v, want %q", c, words)
	}
}

func extend(t *testing.T, ca *operatortest.CA, days int) {
	t.Helper()
	ca.Template.NotAfter = time.Now().Add(time.Duration(days) * pki.Day)
	ca.Sign(t)
}

func TestProvidedCAWarnsBeforeItExpires(t *testing.T) {
	for name, use := range map[string]func(*fixture){
		"cluster CA": func(f *fixture) { f.clusterCA = "mine" },
		"clients CA": func(f *fixture) { f.clientsCA = "mine" },
	} {
		for _, expiring := range []string{"root", "signer"} {
			t.Run(name+"/"+expiring, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f, root := newFixture(t), operatortest.NewCA(t, "root", nil)
					signer := operatortest.NewCA(t, "signer", root)
					first := map[string]*operatortest.CA{"root": root, "signer": signer}[expiring]
					extend(t, first, 40)
					use(f)
					f.putCA("mine", signer, root)
					f.declare(1, "name: a, port: 9093, tls: true, type: internal")
					f.expectCAWarning("")

					time.Sleep(13 * pki.Day)
					f.converge()
					f.expectCAWarning(`"CN=` + expiring + `" in the Secret mine expires at 2000-02-10`)
					f.expectReason("ListenersReady", "")
					f.equal("warning events", f.Warnings, "[CAExpiring]")

					time.Sleep(28 * pki.Day)
					f.converge()
					f.expectCAWarning("expired at 2000-02-10")

					extend(t, first, 40)
					f.putCA("mine", signer, root)
					f.converge()
					f.expectCAWarning("")
					f.expectReason("ListenersReady", "")
				})
			})
		}
	}
}

// Brokers measure only their own chain, so its end must be that of the CA for the alert to fire.
func TestBrokerCertificateEndsWithItsCA(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, root := newFixture(t), operatortest.NewCA(t, "root", nil)
		signer := operatortest.NewCA(t, "signer", root)
		f.clusterCA = "mine"
		lifetime := func() int {
			chain, err := cert.ParseCertsPEM(get(f, "kaas-a-tls", &corev1.Secret{}).Data["tls.crt"])
			must.Succeed(f.t, err)
			return int(time.Until(chain[0].NotAfter) / pki.Day)
		}
		for _, step := range []struct{ root, signer, want int }{
			{root: 10, signer: 100, want: 10}, {root: 500, signer: 100, want: 100}, {root: 500, signer: 400, want: 365},
		} {
			extend(t, root, step.root)
			extend(t, signer, step.signer)
			f.putCA("mine", signer, root)
			// Converging fails if each pass issues another certificate.
			f.declare(1, "name: a, port: 9093, tls: true, type: internal")
			if got := lifetime(); got != step.want {
				t.Errorf("with CAs of %d and %d days the certificate lasts %d, want %d", step.root, step.signer, got, step.want)
			}
		}
	})
}

// cert-manager issues certificates that outlast their CA, and leaves the former certificate of a
// renewed CA in their Secrets, from where it gets into those of the users.
func TestListenerWarnsBeforeItsPublishedCAExpires(t *testing.T) {
	const expires = `"CN=root" in the Secret kaas-a-issued expires at 2000-01-21`
	for name, test := range map[string]struct {
		chain, trusted []string
		later          time.Duration
		want           string
	}{
		"outlasted":               {chain: []string{"leaf", "signer"}, trusted: []string{"root"}, want: expires},
		"expired":                 {chain: []string{"leaf", "signer"}, trusted: []string{"root"}, later: 21 * pki.Day, want: "expired at 2000-01-21"},
		"root in the chain":       {chain: []string{"leaf", "signer", "root"}, want: expires},
		"beside an unrelated CA":  {chain: []string{"leaf", "signer"}, trusted: []string{"other", "root"}, want: expires},
		"renewed":                 {chain: []string{"leaf", "signer"}, trusted: []string{"renewed"}},
		"beside its renewal":      {chain: []string{"leaf", "signer"}, trusted: []string{"root", "renewed"}},
		"not the certificate's":   {chain: []string{"other"}, trusted: []string{"root"}},
		"ends with a certificate": {chain: []string{"root"}, trusted: []string{"root"}},
	} {
		for _, source := range []string{"issuerRef: {name: ca}", "brokerCertChainAndKey: {secretName: kaas-a-issued}"} {
			t.Run(name+"/"+source, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f, root := newFixture(t), operatortest.NewCA(t, "root", nil)
					signer := operatortest.NewCA(t, "signer", root)
					pem := map[string][]byte{
						"renewed": root.Certificate, "signer": signer.Certificate,
						"leaf": operatortest.NewCA(t, "leaf", signer).Certificate, "other": operatortest.NewCA(t, "other", nil).Certificate,
					}
					extend(t, root, 20)
					pem["root"] = root.Certificate
					data := map[string][]byte{"tls.key": root.Key}
					for key, names := range map[string][]string{"tls.crt": test.chain, "ca.crt": test.trusted} {
						for _, name := range names {
							data[key] = append(data[key], pem[name]...)
						}
					}
					f.served = []string{certManager}
					must.Succeed(f.t, f.Admin.Create(t.Context(), &corev1.Secret{ObjectMeta: named("kaas-a-issued"), Data: data}))
					time.Sleep(test.later)
					f.declare(1, "name: a, port: 9093, tls: true, type: internal, configuration: {"+source+"}")
					f.expectCAWarning(test.want)
				})
			})
		}
	}
}
