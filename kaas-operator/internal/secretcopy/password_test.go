package secretcopy_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

const (
	copyLabel = "kaas.rs/copy-password"
	withheld  = "PasswordNotCopyable"
)

// steps are what the author of ada, the owner of the Secret s3, and the brokers can do.
func (r *release) steps(value string) map[string]func() {
	authentication := func(change func(*v1alpha1.UserAuthentication)) func() {
		return func() { r.edit(func(ada *v1alpha1.KafkaUser) { change(ada.Spec.Authentication) }) }
	}
	from := func(name string) func() {
		return authentication(func(a *v1alpha1.UserAuthentication) { a.Password = &v1alpha1.UserPassword{Name: name, Key: "key"} })
	}
	return map[string]func(){
		"name":      from("s3"),
		"name-own":  from("own"),
		"name-none": from("absent"),
		"unname":    authentication(func(a *v1alpha1.UserAuthentication) { a.Password = nil }),
		"sha256":    authentication(func(a *v1alpha1.UserAuthentication) { a.Type = v1alpha1.AuthenticationScramSHA256 }),
		"tls":       authentication(func(a *v1alpha1.UserAuthentication) { *a = v1alpha1.UserAuthentication{Type: "tls"} }),
		"reference": authentication(func(a *v1alpha1.UserAuthentication) {
			*a = v1alpha1.UserAuthentication{Type: "tls", CertificateRef: &v1alpha1.NameReference{Name: "s3"}}
		}),
		"scram": authentication(func(a *v1alpha1.UserAuthentication) {
			key := bytes.Repeat([]byte{1}, 64)
			a.Password, a.Scram = nil, &v1alpha1.ScramCredential{Salt: key, StoredKey: key, ServerKey: key, Iterations: 4096}
		}),
		"copy": func() { r.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.SecretNamespaces = []string{"shop"} }) },
		"rotate": func() {
			r.edit(func(ada *v1alpha1.KafkaUser) { ada.Annotations = map[string]string{v1alpha1.AnnotationRotate: "1"} })
		},
		"template": func() {
			r.edit(func(ada *v1alpha1.KafkaUser) {
				ada.Spec.Template.Secret.Metadata.Labels = map[string]string{copyLabel: "true"}
			})
		},
		"label":       func() { r.put("s3", value, "true") },
		"label-false": func() { r.put("s3", value, "false") },
		"label-other": func() { r.put("s3", "another", "true") },
		"delete":      func() { r.remove(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "s3"}}) },
		"apply":       r.applyPassword,
		"v0.0.5":      r.dropSources,
	}
}

func TestPasswordIsCopiedOnlyFromALabeledSecret(t *testing.T) {
	for script, reason := range map[string]string{
		"name apply copy":                            withheld,
		"copy name apply":                            withheld,
		"name apply unname copy":                     withheld,
		"name unname apply copy":                     withheld,
		"name apply unname sha256 copy":              withheld,
		"name sha256 copy":                           withheld,
		"name apply unname delete copy":              withheld,
		"name apply unname label-other copy":         withheld,
		"name apply label-other copy":                withheld,
		"name apply label-false copy":                withheld,
		"label name apply unname label-false copy":   withheld,
		"name apply template copy":                   withheld,
		"name apply name-none copy":                  withheld,
		"name apply reference copy":                  withheld,
		"name apply name-own copy":                   withheld,
		"name apply unname rotate copy":              withheld,
		"name apply v0.0.5 copy":                     withheld,
		"name apply unname v0.0.5 copy":              withheld,
		"name apply unname template v0.0.5 copy":     withheld,
		"name apply name-own v0.0.5 copy":            withheld,
		"name apply name-none v0.0.5 copy":           withheld,
		"name unname v0.0.5 apply copy":              withheld,
		"name copy":                                  "Copied", // still the generated password
		"name apply copy name-own apply":             "Copied",
		"name apply copy unname rotate apply":        "Copied",
		"name apply copy scram":                      "Copied",
		"name apply copy tls":                        "Copied",
		"v0.0.5 copy":                                "Copied",
		"label name apply copy":                      "Copied",
		"label name apply copy label-other":          "Copied",
		"name apply copy label":                      "Copied",
		"name apply unname copy label delete":        "Copied",
		"name apply unname v0.0.5 copy label":        "Copied",
		"label name apply v0.0.5 copy label-other":   "Copied",
		"label name apply unname delete sha256 copy": "Copied",
	} {
		for kind, value := range map[string]string{"key": "wJalr+K7MDENG", "like a generated one": strings.Repeat("K7", 16)} {
			t.Run(script+"/"+kind, func(t *testing.T) {
				r := install(t, operatortest.New(t), "kafka")
				r.put("s3", value, "")
				r.put("own", "mine", "true")
				labeled := false
				for step := range strings.FieldsSeq(script) {
					r.steps(value)[step]()
					labeled = step == "label" || labeled && step != "label-false"
					for key, copied := range r.secret("shop").Data {
						if !labeled && bytes.Contains(copied, []byte(value)) {
							t.Fatalf("after %s, the copy's %s has the value", step, key)
						}
					}
				}
				if reason == withheld {
					r.expect(reason)
				} else {
					r.expect(reason, "shop")
				}
			})
		}
	}
}

func TestWithheldPasswordLeavesTheCopyAsItIs(t *testing.T) {
	r := install(t, operatortest.New(t), "kafka", "shop")
	before, steps := r.secret("shop"), r.steps("key")
	r.put("s3", "key", "")
	steps["name"]()
	steps["apply"]()
	if after := r.secret("shop"); after.ResourceVersion != before.ResourceVersion {
		t.Errorf("the copy is now %q", after.Data)
	}
	message := meta.FindStatusCondition(r.ada().Status.Conditions, v1alpha1.ConditionSecretCopied).Message
	if !strings.Contains(message, copyLabel+"=true") || !strings.Contains(message, "Secret s3") {
		t.Errorf("the message is %q", message)
	}
	r.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.SecretNamespaces = []string{"kafka"} })
	r.expect("Copied")
	r.expectNone("shop")
}

func TestPasswordOfAnEarlierReleaseWithoutItsSecret(t *testing.T) {
	r := install(t, operatortest.New(t), "kafka")
	r.put("s3", "key", "")
	for step := range strings.FieldsSeq("name apply unname delete v0.0.5 copy") {
		r.steps("key")[step]()
	}
	r.expect(withheld)
	r.expectNone("shop")
}

// Tools that restart applications when their Secret changes must not notice an upgrade.
func TestUpgradeLeavesAGeneratedPasswordAlone(t *testing.T) {
	r := install(t, operatortest.New(t), "kafka", "shop")
	r.dropSources()
	if state := r.secret("kafka").Data["kaas.state"]; bytes.Contains(state, []byte("Source")) {
		t.Errorf("the state was rewritten: %s", state)
	}
}

func (r *release) put(name, value, label string) {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: name}, Data: map[string][]byte{"key": []byte(value)}}
	r.Admin.Delete(r.t.Context(), secret)
	if label != "" {
		secret.Labels = map[string]string{copyLabel: label}
	}
	must.Succeed(r.t, r.Admin.Create(r.t.Context(), secret))
	r.settle()
}

// applyPassword confirms the newest verifier, as the brokers do. The operator then publishes it.
func (r *release) applyPassword() {
	ada := r.ada()
	ada.Status.AppliedPasswordRevision = ada.Status.PasswordRevision
	must.Succeed(r.t, r.Admin.Status().Update(r.t.Context(), ada))
	r.settle()
}

// dropSources rewrites the state with the fields that v0.0.5 knows.
func (r *release) dropSources() {
	var state struct {
		Credential json.RawMessage `json:"credential"`
		Newest     string          `json:"newest,omitempty"`
		Published  string          `json:"published,omitempty"`
		OverlapEnd json.RawMessage `json:"overlapEnd,omitempty"`
	}
	secret := r.secret("kafka")
	must.Succeed(r.t, json.Unmarshal(secret.Data["kaas.state"], &state))
	stored, err := json.Marshal(state)
	must.Succeed(r.t, err)
	secret.Data["kaas.state"] = stored
	must.Succeed(r.t, r.Admin.Update(r.t.Context(), secret))
	r.settle()
}
