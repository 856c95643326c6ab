package oauth_test

import (
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth/oauth"
)

// No field that is left out admits a token that the complete options refuse.
func TestZeroOptions(t *testing.T) {
	type options struct {
		Issuer oauth.Issuer
		Keys   oauth.KeysOptions
	}
	key, path := newKey(t, "1"), filepath.Join(t.TempDir(), "keys.json")
	if err := os.WriteFile(path, []byte(setOf(t, key)), 0o600); err != nil {
		t.Fatal(err)
	}
	eachField(t, func(t *testing.T, field string, leaveOut func(*options)) {
		o := options{
			Issuer: oauth.Issuer{
				URL: here, KeysURL: path, Algorithms: []string{"ES256"}, Audiences: []string{"kafka"},
				PrincipalClaim: "sub", GroupsClaim: "groups", Prefix: "idp:", Skew: time.Second,
			},
			Keys: oauth.KeysOptions{Client: &http.Client{Transport: newIssuers()}, Refresh: time.Minute},
		}
		leaveOut(&o)
		if _, err := oauth.NewKeys([]oauth.Issuer{o.Issuer}, o.Keys); (err != nil) != (o.Issuer.URL == "" || o.Issuer.KeysURL == "") {
			t.Fatal(err)
		} else if err != nil {
			return
		}
		mechanism, stop := runWith(t, o.Keys, o.Issuer)
		defer stop()
		if _, err := authenticate(t, mechanism, sign(t, key, forKafka(nil))); (err != nil) != (field == "Issuer.Audiences") {
			t.Errorf("a valid token: %v", err)
		}
		for _, wrong := range []claims{{"aud": "other"}, {"exp": time.Now().Add(-time.Hour).Unix()}} {
			if _, err := authenticate(t, mechanism, sign(t, key, forKafka(wrong))); err == nil {
				t.Errorf("a token with %v is accepted", wrong)
			}
		}
	})
}

// eachField runs test for each exported field of T, including nested ones, and once for none.
// leaveOut sets that field to its zero value.
func eachField[T any](t *testing.T, test func(t *testing.T, field string, leaveOut func(*T))) {
	t.Run("complete", func(t *testing.T) { test(t, "", func(*T) {}) })
	var visit func(prefix string, parent []int, of reflect.Type)
	visit = func(prefix string, parent []int, of reflect.Type) {
		for f := range of.Fields() {
			if !f.IsExported() {
				continue
			}
			name, index := prefix+f.Name, slices.Concat(parent, f.Index)
			t.Run(name, func(t *testing.T) {
				test(t, name, func(o *T) { reflect.ValueOf(o).Elem().FieldByIndex(index).SetZero() })
			})
			if f.Type.Kind() == reflect.Struct {
				visit(name+".", index, f.Type)
			}
		}
	}
	visit("", nil, reflect.TypeFor[T]())
}
