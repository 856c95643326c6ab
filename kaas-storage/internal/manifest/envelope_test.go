package manifest

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"testing"
)

func TestEnvelopeMatchesEncodingJSON(t *testing.T) {
	body := []byte(`{"epoch":3,"body":{}}`)
	sealed := seal(body)
	if want, _ := json.Marshal(envelope{version, checksum(body), body}); !bytes.Equal(sealed, want) {
		t.Fatalf("sealed %s, want %s", sealed, want)
	}
	for i := range len(sealed) + 1 {
		for _, data := range [][]byte{sealed[:i], sealed[i:], slices.Insert(slices.Clone(sealed), i, ' ')} {
			var want envelope
			wantErr := json.Unmarshal(data, &want)
			if got, err := unseal(data); (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %+v, %v; want %+v, %v", data, got, err, want, wantErr)
			}
		}
	}
}
