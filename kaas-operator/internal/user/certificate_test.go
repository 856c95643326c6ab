package user_test

import (
	"crypto/x509"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

// certificate checks the user's certificate as a broker does, and returns it.
func (n *namespace) certificate() *x509.Certificate {
	n.t.Helper()
	data := n.secret("ada").Data
	certificate, _, err := pki.Pair{Certificate: data["user.crt"], Key: data["user.key"]}.Parse()
	must.Succeed(n.t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(n.secret("kaas-clients-ca-cert").Data["ca.crt"])
	_, err = certificate.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	must.Succeed(n.t, err)
	_, stored, err := pkcs12.Decode(data["user.p12"], string(data["user.password"]))
	must.Succeed(n.t, err)
	if !stored.Equal(certificate) || certificate.Subject.String() != "CN=ada" {
		n.t.Fatalf("user.p12 differs from user.crt, or the subject is wrong: %s", certificate.Subject)
	}
	return certificate
}

func TestCertificateIsIssuedAndRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		operatortest.CrashAtEachWrite(t, func(api *operatortest.API) {
			n := newNamespace(t, api)
			n.create(authentication{Type: v1alpha1.AuthenticationTLS, ValidityDays: 10, RenewalDays: 3})
			first := n.certificate()
			if n.requeue != 7*pki.Day {
				t.Fatalf("the next pass is in %s", n.requeue)
			}
			time.Sleep(n.requeue)
			n.settle()
			second := n.certificate()
			n.annotate(v1alpha1.AnnotationRotate, "1")
			if !second.NotAfter.After(first.NotAfter) || n.certificate().Equal(second) {
				t.Error("the certificate was not replaced")
			}
		})
	})
}

func TestCertificateFromElsewhereIsChecked(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	ca, err := pki.Ensure(t.Context(), n.reconciler.Writer, "kafka", "elsewhere")
	must.Succeed(n.t, err)
	n.put("mine", "tls.crt", "\ufeff"+string(ca.Bundle))
	n.create(authentication{Type: v1alpha1.AuthenticationTLSExternal, CertificateRef: &v1alpha1.NameReference{Name: "mine"}})
	if !strings.HasSuffix(n.condition(), `set spec.principal to "User:CN=elsewhere,O=kaas"`) {
		t.Error(n.condition())
	}
	n.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.Principal = "User:CN=elsewhere,O=kaas" })
	if !strings.HasPrefix(n.condition(), "True") {
		t.Error(n.condition())
	}
}
