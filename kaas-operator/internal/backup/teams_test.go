package backup_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/backup"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

func TestExportTeams(t *testing.T) {
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "shop", Name: name} }
	user, own := &v1alpha1.KafkaUser{ObjectMeta: named("shop.app")}, &corev1.Secret{ObjectMeta: named("shop.app")}
	user.Spec.Authentication = &v1alpha1.UserAuthentication{Password: &v1alpha1.UserPassword{Name: "password"}}
	own.Labels = map[string]string{"app.kubernetes.io/managed-by": "kaas-operator"}
	all, err := teams.Parse([]byte(`{"teams": [{"namespace": "missing"}, {"namespace": "shop"}]}`), "kafka")
	api := operatortest.New(t).Admin
	for _, o := range []client.Object{
		user, own, &corev1.Secret{ObjectMeta: named("password")}, &corev1.Secret{ObjectMeta: named("database")},
		&v1alpha1.KafkaTopic{ObjectMeta: named("shop.orders")}, &v1alpha1.KafkaMirror{ObjectMeta: named("unread")},
	} {
		err = errors.Join(err, api.Create(t.Context(), o))
	}
	if err != nil {
		t.Fatal(err)
	}
	reader := interceptor.NewClient(api, interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, with ...client.ListOption) error {
			if new(client.ListOptions).ApplyOptions(with).Namespace == "missing" {
				return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no Role"))
			}
			return c.List(ctx, list, with...)
		},
	})
	for secrets, want := range map[bool]string{
		true: "Secret/password Secret/shop.app KafkaUser/shop.app KafkaTopic/shop.orders", false: "KafkaUser/shop.app KafkaTopic/shop.orders",
	} {
		var output, warnings bytes.Buffer
		count, err := backup.ExportTeams(t.Context(), reader, all, secrets, &output, &warnings)
		var got []string
		for decoder, o := json.NewDecoder(&output), new(metav1.PartialObjectMetadata); decoder.Decode(o) == nil; {
			got = append(got, o.Kind+"/"+o.Name)
		}
		if err != nil || count != len(got) || strings.Join(got, " ") != want || !strings.Contains(warnings.String(), "team missing") {
			t.Errorf("exported %d objects, %q, with the warnings %q: %v", count, got, &warnings, err)
		}
	}
}
