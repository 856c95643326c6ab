package jsonsum_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
)

func Example() {
	stored := jsonsum.Add([]byte(`{"retention":604800000}`))
	fmt.Println(jsonsum.Check(stored))
	stored[len(`{"retention":`)] = '2'
	fmt.Println(jsonsum.Check(stored))
	// Output:
	// <nil>
	// the content does not match its field crc32c
}

type content struct {
	Version int               `json:"version"`
	Config  map[string]string `json:"config"`
}

func decode(data []byte) (c content, err error) {
	if err := jsonsum.Check(data); err != nil {
		return c, err
	}
	err = json.Unmarshal(data, &c)
	return c, err
}

func TestNoWrongBitChangesTheContentUnnoticed(t *testing.T) {
	for _, plain := range []string{
		`{"version":1,"config":{"retention.ms":"604800000"}}`,
		`{"version":1,"config":{"a":"}","crc32c":"00000000"}}` + "\n",
	} {
		want, err := decode([]byte(plain))
		if err != nil {
			t.Fatalf("without a checksum: %v", err)
		}
		stored := jsonsum.Add([]byte(plain))
		if got, err := decode(stored); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: %+v, %v", stored, got, err)
		}
		for bit := range 8 * len(stored) {
			damaged := slices.Clone(stored)
			damaged[bit/8] ^= 1 << (bit % 8)
			if got, err := decode(damaged); err == nil && !reflect.DeepEqual(got, want) {
				t.Errorf("%s was accepted", damaged)
			}
		}
	}
}

func FuzzCheck(f *testing.F) {
	f.Add([]byte(`{"version":1,"crc32c":"00000000"}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		_ = jsonsum.Check(data)
		if err := jsonsum.Check(jsonsum.Add(append(data, '}'))); err != nil {
			t.Error(err)
		}
	})
}
