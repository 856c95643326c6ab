package addresses_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/addresses"
)

func TestFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := &addresses.File{Path: filepath.Join(t.TempDir(), "kaas-0")}
		if got := file.Read(); len(got) != 0 {
			t.Errorf("a missing file has %v", got)
		}
		calls := make(chan string, 10)
		go file.Follow(t.Context(), func(a map[string]declare.Address) { calls <- fmt.Sprint(a) })
		for _, step := range []struct{ name, text, want string }{
			{"two listeners", "a=example.com:443\nb=[2001:db8::1]:9093\n", "map[a:{example.com 443} b:{2001:db8::1 9093}]"},
			{"another order", "b=[2001:db8::1]:9093\na=example.com:443\n", ""},
			{"no port", "a=example.com\n", ""},
			{"no host", "a=:443\n", ""},
			{"a new address", "a=192.0.2.1:443\n", "map[a:{192.0.2.1 443}]"},
			{"saved on Windows", "\ufeffa=192.0.2.2:443 \r\n", "map[a:{192.0.2.2 443}]"},
			{"no address", "", "map[]"},
		} {
			if err := os.WriteFile(file.Path, []byte(step.text), 0o600); err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Second)
			synctest.Wait()
			got := ""
			if len(calls) > 0 {
				got = <-calls
			}
			if got != step.want {
				t.Errorf("%s: advertised %q, want %q", step.name, got, step.want)
			}
		}
	})
}

func TestPending(t *testing.T) {
	file := &addresses.File{Path: filepath.Join(t.TempDir(), "kaas-0")}
	if err := os.WriteFile(file.Path+".a.pending", []byte("no load balancer\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if a, b := file.Pending("A"), file.Pending("B"); a != "no load balancer" || b != "" {
		t.Errorf("the listeners wait for %q and %q", a, b)
	}
}
