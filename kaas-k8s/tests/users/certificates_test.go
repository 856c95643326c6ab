package users_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

func TestIssuedCertificateWorksOnlyWhileItsUserAcceptsIt(t *testing.T) {
	secrets := &withSecrets{}
	inCluster(t, func(c *cluster) {
		of := func(kind v1alpha1.UserAuthentication) v1alpha1.KafkaUserSpec {
			spec := reads("orders")
			spec.Authentication = &kind
			return spec
		}
		issued := of(v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationTLS})
		external := of(v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationTLSExternal})
		password := of(v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationScramSHA512})
		become := func(spec v1alpha1.KafkaUserSpec) func() {
			return func() { c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Spec = spec }) }
		}
		enforce := func(on bool) func() {
			return func() {
				resume := c.pause()
				c.unenforced.Store(!on)
				resume()
			}
		}
		for _, step := range []struct {
			name    string
			revoked bool
			do      func()
		}{
			{"issued", false, func() { c.apply("ada", issued) }},
			{"ACLs are not enforced", true, enforce(false)},
			{"ACLs are enforced", false, enforce(true)},
			{"a password instead", true, become(password)},
			{"issued again", false, become(issued)},
			{"deleted", true, func() { c.delete("ada") }},
			{"a namesake with a password", true, func() { c.apply("ada", password) }},
			{"a certificate from elsewhere", false, become(external)},
			{"that user is deleted", false, func() { c.delete("ada") }},
		} {
			step.do()
			c.settle()
			if revoked, _ := c.revoked.Load("CN=ada"); revoked != step.revoked {
				c.t.Errorf("%s: revoked is %v", step.name, revoked)
			}
		}
	}, secrets.connect)
}
