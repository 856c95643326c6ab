package topics

import (
	"errors"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

func version(uid types.UID, number string) *v1alpha1.KafkaTopic {
	return resourceOf(uid, func(o *v1alpha1.KafkaTopic) { o.ResourceVersion = number })
}

func TestView(t *testing.T) {
	cases := []struct {
		name    string
		happens func(v *view) error
		want    string // version of the resource; empty: there is none
		deleted bool   // a deletion has to be looked at
		lost    bool
	}{
		{name: "a late report of what this process has changed since", want: "12", happens: func(v *view) error {
			return errors.Join(v.Update(version("a", "12")), v.Update(version("a", "11")))
		}},
		{name: "a list that is older than what this process wrote", want: "12", happens: func(v *view) error {
			return errors.Join(v.Update(version("a", "12")), v.Replace(nil, "11"))
		}},
		{name: "a list without it", lost: true, happens: func(v *view) error { return v.Replace(nil, "11") }},
		{name: "a list with another one of its name", want: "12", happens: func(v *view) error {
			return v.Replace([]any{version("b", "12")}, "13")
		}},
		{name: "a deletion", deleted: true, happens: func(v *view) error { return v.Delete(version("a", "11")) }},
		{name: "a deletion before the answer to a write", deleted: true, happens: func(v *view) error {
			return errors.Join(v.Delete(version("a", "12")), v.Update(version("a", "11")))
		}},
		{name: "a late deletion of its predecessor", want: "12", deleted: true, happens: func(v *view) error {
			return errors.Join(v.Update(version("b", "12")), v.Delete(version("a", "11")))
		}},
		{name: "late reports of what this process has deleted", happens: func(v *view) error {
			v.remove(version("a", ""))
			return errors.Join(v.Update(version("a", "11")), v.Replace([]any{version("a", "11")}, "11"), v.Delete(version("a", "12")))
		}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			v := newView(func(string) {})
			if err := errors.Join(v.Replace([]any{version("a", "10")}, "10"), c.happens(v)); err != nil {
				t.Fatal(err)
			}
			s := &situation{topic: topicName}
			v.describe(s)
			var versions []string
			for _, o := range s.resources {
				versions = append(versions, o.ResourceVersion)
			}
			if want := slices.DeleteFunc([]string{c.want}, func(s string) bool { return s == "" }); !slices.Equal(versions, want) {
				t.Errorf("versions %v, want %v", versions, want)
			}
			if deleted := len(v.unchecked()) > 0; deleted != c.deleted {
				t.Errorf("deletion to look at: %t", deleted)
			}
			if _, lost := v.former(topicName); lost != c.lost {
				t.Errorf("lost: %t", lost)
			}
		})
	}
}
