package v1alpha1_test

import (
	"encoding/json"
	"testing"

	"k8s.io/apimachinery/pkg/conversion"
	"sigs.k8s.io/yaml"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const (
	strimziPassword = `{"valueFrom":{"secretKeyRef":{"name":"s","key":"k"}}}`
	strimziQuotas   = `{"producerByteRate":10,"consumerByteRate":20}`
)

// strimziUser decodes a user in Strimzi's spelling, and copies it as a client's cache does.
func strimziUser(t *testing.T) *v1alpha1.KafkaUser {
	t.Helper()
	user := new(v1alpha1.KafkaUser)
	manifest := `{"spec":{"authentication":{"password":` + strimziPassword + `},"quotas":` + strimziQuotas + `}}`
	if err := json.Unmarshal([]byte(manifest), user); err != nil {
		t.Fatal(err)
	}
	duplicate := user.DeepCopy()
	if !(conversion.Equalities{}).DeepEqual(user.Spec, duplicate.Spec) {
		t.Fatal("the copy differs")
	}
	return duplicate
}

func wantJSON(t *testing.T, value any, want string) {
	t.Helper()
	if got, err := json.Marshal(value); err != nil || string(got) != want {
		t.Errorf("wrote %s (error %v), want %s", got, err, want)
	}
}

func TestUnmarshalJSONFillsOwnFields(t *testing.T) {
	var password v1alpha1.UserPassword
	if err := password.UnmarshalJSON([]byte(strimziPassword)); err != nil || password.Name != "s" || password.Key != "k" {
		t.Errorf("password %+v, error %v", password, err)
	}
	var quotas v1alpha1.UserQuotas
	if err := quotas.UnmarshalJSON([]byte(strimziQuotas)); err != nil {
		t.Fatal(err)
	}
	if *quotas.ProducerMaxByteRatePerBroker != 10 || *quotas.ConsumerMaxByteRatePerBroker != 20 {
		t.Errorf("quotas %+v", quotas)
	}
}

func TestBothSpellingsAreRefused(t *testing.T) {
	for name, spec := range map[string]string{
		"producer quota": "quotas: {producerByteRate: 1, producerMaxByteRatePerBroker: 1}",
		"consumer quota": "quotas: {consumerByteRate: 1, consumerMaxByteRatePerBroker: 1}",
		"password":       "authentication: {password: {name: a, valueFrom: {secretKeyRef: {name: b, key: c}}}}",
	} {
		t.Run(name, func(t *testing.T) {
			if err := yaml.Unmarshal([]byte("spec: {"+spec+"}"), new(v1alpha1.KafkaUser)); err == nil {
				t.Error("was accepted")
			}
		})
	}
}

func TestStrimziPasswordIsWrittenBack(t *testing.T) {
	password := strimziUser(t).Spec.Authentication.Password
	wantJSON(t, password, strimziPassword)
	password.ValueFrom.SecretKeyRef.Name = "other"
	wantJSON(t, password, `{"valueFrom":{"secretKeyRef":{"name":"other","key":"k"}}}`)
}

func TestStrimziQuotasAreWrittenBack(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*v1alpha1.UserQuotas)
		want   string
		rates  string // what ProducerRate and ConsumerRate return
	}{
		"unchanged": {func(*v1alpha1.UserQuotas) {}, strimziQuotas, "[10,20]"},
		"changed": {
			func(q *v1alpha1.UserQuotas) { q.ProducerByteRate, *q.ConsumerByteRate = new(int64(1)), 2 },
			`{"producerByteRate":1,"consumerByteRate":2}`, "[1,2]",
		},
		"removed": {func(q *v1alpha1.UserQuotas) { q.ProducerByteRate, q.ConsumerByteRate = nil, nil }, `{}`, "[null,null]"},
		"renamed": {
			func(q *v1alpha1.UserQuotas) {
				q.ProducerMaxByteRatePerBroker, q.ProducerByteRate = q.ProducerByteRate, nil
			},
			`{"producerMaxByteRatePerBroker":10,"consumerByteRate":20}`, "[10,20]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			user := strimziUser(t)
			test.change(user.Spec.Quotas)
			quotas := user.DeepCopy().Spec.Quotas
			wantJSON(t, quotas, test.want)
			wantJSON(t, []*int64{quotas.ProducerRate(), quotas.ConsumerRate()}, test.rates)
		})
	}
}

func TestSingleOperation(t *testing.T) {
	const manifest = `{"resource":{"type":"cluster"},"operation":"Alter"}`
	var rule v1alpha1.ACLRule
	if err := json.Unmarshal([]byte(manifest), &rule); err != nil || len(rule.Operations) != 1 || rule.Operations[0] != "Alter" {
		t.Fatalf("read %+v: %v", rule, err)
	}
	if written, err := json.Marshal(rule); string(written) != manifest {
		t.Errorf("written back as %s: %v", written, err)
	}
	rule.Operations = append(rule.Operations, "Create")
	if written, err := json.Marshal(rule); string(written) != `{"resource":{"type":"cluster"},"operations":["Alter","Create"]}` {
		t.Errorf("written with a second operation as %s: %v", written, err)
	}
	if json.Unmarshal([]byte(`{"operation":"Read","operations":["Write"]}`), &rule) == nil {
		t.Error("both spellings at once were read")
	}
}
