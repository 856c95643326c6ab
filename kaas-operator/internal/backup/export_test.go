package backup_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/backup"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// newAPI lists one object in each page, and fails the list of one kind.
func newAPI(t *testing.T, failing string, failure error) client.Reader {
	t.Helper()
	named := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{
			Namespace: "kafka", Name: name, UID: "tied", Finalizers: []string{"example.com/tied"},
			Labels: map[string]string{"a": "label"}, Annotations: map[string]string{"an": "annotation"},
			OwnerReferences: []metav1.OwnerReference{{Name: "tied"}},
		}
	}
	api, revoked := operatortest.New(t).Admin, &v1alpha1.KafkaUser{ObjectMeta: named("revoked")}
	topic := &v1alpha1.KafkaTopic{ObjectMeta: named("orders")}
	managed := named("ada")
	maps.Copy(managed.Labels, owned.Writer{Cluster: "kaas"}.Labels())
	var err error
	for _, o := range []client.Object{
		&corev1.Secret{ObjectMeta: named("database")},
		&corev1.Secret{ObjectMeta: managed, Data: map[string][]byte{"password": []byte("pass")}},
		&corev1.Secret{ObjectMeta: named("helm"), Type: "helm.sh/release.v1"},
		&corev1.Secret{ObjectMeta: named("s3")},
		&corev1.Secret{ObjectMeta: named("token"), Type: corev1.SecretTypeServiceAccountToken},
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "foreign"}},
		&v1alpha1.KafkaUser{ObjectMeta: named("ada")}, revoked, topic, &v1alpha1.KafkaMirror{ObjectMeta: named("old")},
	} {
		err = errors.Join(err, api.Create(t.Context(), o))
	}
	topic.Status.TopicID = "tied"
	if err = errors.Join(err, api.Status().Update(t.Context(), topic), api.Delete(t.Context(), revoked)); err != nil {
		t.Fatal(err)
	}
	return interceptor.NewClient(api, interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, with ...client.ListOption) error {
			page, options := list.(*unstructured.UnstructuredList), new(client.ListOptions).ApplyOptions(with)
			if page.GetKind() == failing+"List" {
				return failure
			}
			err := c.List(ctx, page, client.InNamespace(options.Namespace))
			at, _ := strconv.Atoi(options.Continue)
			if at+1 < len(page.Items) {
				page.SetContinue(strconv.Itoa(at + 1))
			}
			page.Items = page.Items[at : at+1]
			return err
		},
	})
}

func TestExport(t *testing.T) {
	resources := []string{"KafkaUser/ada", "KafkaTopic/orders", "KafkaMirror/old"}
	forbidden := apierrors.NewForbidden(corev1.Resource("any"), "", errors.New("no Role"))
	for name, c := range map[string]struct {
		secrets bool
		failing string
		failure error
		want    []string // nil: an error
	}{
		"everything":                {true, "", nil, append([]string{"Secret/ada", "Secret/s3"}, resources...)},
		"without Secrets":           {false, "Secret", forbidden, resources},
		"without the mirrors' CRD":  {false, "KafkaMirror", &meta.NoKindMatchError{}, resources[:2]},
		"without the users' CRD":    {false, "KafkaUser", &meta.NoKindMatchError{}, nil},
		"without access to Secrets": {true, "Secret", forbidden, nil},
		"without access to mirrors": {true, "KafkaMirror", forbidden, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var output bytes.Buffer
			count, err := backup.Export(t.Context(), newAPI(t, c.failing, c.failure), "kafka", c.secrets, []string{"helm", "s3", "token"}, &output)
			if (err != nil) != (c.want == nil) {
				t.Fatalf("the error is %v", err)
			}
			if err != nil {
				return
			}
			text := output.String()
			if strings.Contains(text, "tied") || strings.Contains(text, "resourceVersion") || strings.Contains(text, "cGFzcw==") != c.secrets {
				t.Errorf("exported:\n%s", text)
			}
			if got := names(t, &output); !slices.Equal(got, c.want) || count != len(got) {
				t.Errorf("exported %d objects: %q, want %q", count, got, c.want)
			}
		})
	}
}

func names(t *testing.T, exported io.Reader) (found []string) {
	t.Helper()
	for decoder := json.NewDecoder(exported); decoder.More(); {
		var o unstructured.Unstructured
		if err := decoder.Decode(&o); err != nil {
			t.Fatal(err)
		}
		if o.GetNamespace() != "kafka" || o.GetLabels()["a"] != "label" || o.GetAnnotations()["an"] != "annotation" {
			t.Errorf("the metadata is %v", o.Object["metadata"])
		}
		found = append(found, o.GetKind()+"/"+o.GetName())
	}
	return found
}
