package policy_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// declareUser gives a user a password, an ACL and a quota, as a KafkaUser does.
func declareUser(name string, rate int) func(*policy.Policy) error {
	return func(next *policy.Policy) error {
		var own policy.Policy
		_ = allow(name)(&own)
		err := next.Declare(name, policy.Declaration{
			Principal: "User:" + name, Rules: own.Rules, Limits: map[string]float64{auth.FetchByteRate: float64(rate)}, Spec: []byte(`{"a": "<"}`),
		})
		next.DeclarePassword(name, auth.Credential{Revision: fmt.Sprint(rate), Mechanism: auth.ScramSHA512, Verifier: auth.Verifier{Iterations: rate}})
		return err
	}
}

func TestDeltasAgreeWithTheFile(t *testing.T) {
	files, random := vfs.NewMem(1<<20), rand.New(rand.NewPCG(1, 2))
	l, dir := open(t, files, policy.Options{Epoch: 1}), root(t, files)
	sent, received := l.Current(), l.Current()
	for step := range 500 {
		var want []byte
		next, err := l.Change(t.Context(), func(next *policy.Policy) (err error) {
			switch name := fmt.Sprint("user-", random.IntN(4)); random.IntN(7) {
			case 0, 1:
				must.Succeed(t, declareUser(name, step+1)(next))
			case 2, 3:
				next.Undeclare(name)
				delete(next.Groups, name)
				delete(next.Mirrors, name)
			case 4:
				slices.Reverse(next.Rules)
				slices.Reverse(next.Quotas)
			case 5:
				next.Groups[name], next.Settings[name] = map[string]string{"a": fmt.Sprint(step)}, map[string]string{"b": name}
			case 6:
				next.Mirrors[name] = policy.Mirror{Source: fmt.Sprint(step)}
			}
			next.Settings["step"] = map[string]string{"n": fmt.Sprint(step)} // each step is a change
			next.Generation++
			want, err = next.Encode()
			return err
		})
		must.Succeed(t, err)
		if got, _ := next.Encode(); !bytes.Equal(got, want) {
			t.Fatalf("step %d: got %s\nwant %s", step, got, want)
		}
		if random.IntN(3) == 0 {
			continue // a slow broker skips versions
		}
		delta, err := next.EncodeDelta(sent)
		must.Succeed(t, err)
		received, err = received.ApplyDelta(delta)
		must.Succeed(t, err)
		stored, err := policy.Read(dir)
		must.Succeed(t, err)
		if sent = next; !reflect.DeepEqual(received, stored) || !reflect.DeepEqual(next, stored) {
			t.Fatalf("step %d: the broker has %+v\nthe controller %+v\nthe file %+v", step, received, next, stored)
		}
	}
}

func TestDeltaHasOnlyTheChange(t *testing.T) {
	base := policy.New()
	for i := range 300 {
		must.Succeed(t, declareUser(fmt.Sprint(i), 1)(base))
	}
	next := base.Clone()
	next.Generation++
	next.Undeclare("3")
	must.Succeed(t, errors.Join(declareUser("5", 2)(next), declareUser("new", 1)(next)))
	delta, err := next.EncodeDelta(base)
	if err != nil || len(delta) > 2000 {
		t.Errorf("%d bytes: %v", len(delta), err)
	}
	if _, err := next.ApplyDelta(delta); err == nil {
		t.Error("the delta was applied to another version")
	}
	if _, err := base.ApplyDelta([]byte(`{"rest":{"version":99}}`)); !errors.Is(err, storage.ErrFutureVersion) {
		t.Errorf("a later format: %v", err)
	}
}

func TestEachFieldOfAVerifierIsCompared(t *testing.T) {
	l := open(t, vfs.NewMem(1<<20), policy.Options{Epoch: 1})
	var verifier auth.Verifier
	var change func(reflect.Value)
	change = func(field reflect.Value) {
		switch field.Kind() {
		case reflect.Struct:
			for i := range field.NumField() {
				change(field.Field(i))
			}
		case reflect.Int:
			field.SetInt(1)
		default:
			field.SetBytes([]byte{1})
		}
		next, err := l.Change(t.Context(), func(next *policy.Policy) error {
			next.Users["ada"] = policy.Verifiers{auth.ScramSHA512: new(verifier)}
			return nil
		})
		must.Succeed(t, err)
		if got, _ := next.Verifier("ada", auth.ScramSHA512); !reflect.DeepEqual(got, verifier) {
			t.Errorf("got %+v, want %+v", got, verifier)
		}
	}
	change(reflect.ValueOf(struct{}{})) // creates the user
	change(reflect.ValueOf(&verifier).Elem())
}

func FuzzApplyDelta(f *testing.F) {
	base := policy.New()
	must.Succeed(f, declareUser("ada", 1)(base))
	f.Add([]byte(`{"rules":{"replaced":{"-1":null,"7":{}}},"users":{"removed":["a","b"]},"groups":{"set":{"a":null},"removed":["a"]}}`))
	f.Fuzz(func(_ *testing.T, data []byte) { _, _ = base.ApplyDelta(data) })
}

// BenchmarkOneMoreUser measures the controller and two brokers.
func BenchmarkOneMoreUser(b *testing.B) {
	addUser := func(next *policy.Policy) error {
		name, key := fmt.Sprint("user-", len(next.Users)), make([]byte, 64)
		next.Users[name] = policy.Verifiers{auth.ScramSHA512: {Salt: key[:24], StoredKey: key, ServerKey: key, Iterations: 4096}}
		next.Quotas = append(next.Quotas, auth.Quota{Entity: auth.Entity{User: name}, Limits: map[string]float64{auth.FetchByteRate: 1}})
		return errors.Join(allow(name)(next), allow(name+"a")(next), allow(name+"b")(next))
	}
	l := open(b, vfs.NewMem(1<<30), policy.Options{})
	base, err := l.Change(b.Context(), func(next *policy.Policy) error {
		for range 10_000 {
			must.Succeed(b, addUser(next))
		}
		return nil
	})
	must.Succeed(b, err)
	b.ReportAllocs()
	for b.Loop() {
		next, err := l.Change(b.Context(), addUser)
		must.Succeed(b, err)
		for range 2 {
			delta, err := next.EncodeDelta(base)
			must.Succeed(b, err)
			_, err = base.ApplyDelta(delta)
			must.Succeed(b, err)
		}
		base = next
	}
}
