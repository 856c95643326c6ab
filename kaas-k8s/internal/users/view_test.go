package users

import (
	"errors"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

func version(uid types.UID, number string) *v1alpha1.KafkaUser {
	return &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Name: "ada", UID: uid, ResourceVersion: number}}
}

func TestView(t *testing.T) {
	for _, c := range []struct {
		name    string
		happens func(v *view) error
		want    string // version of the resource; empty: there is none
		deleted bool
	}{
		{name: "a late report of what this process has changed since", want: "12", happens: func(v *view) error {
			return errors.Join(v.Update(version("a", "12")), v.Update(version("a", "11")))
		}},
		{name: "a list that is older than what this process wrote", want: "12", happens: func(v *view) error {
			return errors.Join(v.Update(version("a", "12")), v.Replace(nil, "11"))
		}},
		{name: "a list without it", deleted: true, happens: func(v *view) error { return v.Replace(nil, "11") }},
		{name: "a deletion before the answer to a write", deleted: true, happens: func(v *view) error {
			return errors.Join(v.Delete(version("a", "12")), v.Update(version("a", "11")))
		}},
		{name: "a late deletion of its predecessor", want: "12", happens: func(v *view) error {
			return errors.Join(v.Update(version("b", "12")), v.Delete(version("a", "11")))
		}},
		{name: "made again", want: "13", happens: func(v *view) error {
			return errors.Join(v.Delete(version("a", "12")), v.Update(version("b", "13")))
		}},
		{name: "a restored backup", want: "5", happens: func(v *view) error {
			err := v.Delete(version("a", "12"))
			v.Distrust()
			return errors.Join(err, v.Replace([]any{version("a", "5")}, "6"))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := newView(func(string) {})
			if err := errors.Join(v.Replace([]any{version("a", "10")}, "10"), c.happens(v)); err != nil {
				t.Fatal(err)
			}
			got := ""
			o, _, deleted := v.find("ada")
			if o != nil {
				got = o.ResourceVersion
			}
			if got != c.want || deleted != c.deleted {
				t.Errorf("version %q, deleted %t; want %q, %t", got, deleted, c.want, c.deleted)
			}
		})
	}
}
