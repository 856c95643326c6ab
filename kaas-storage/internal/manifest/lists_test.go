package manifest

import (
	"bytes"
	"encoding/json"
	"math/rand"
	"reflect"
	"slices"
	"testing"
	"testing/quick"

	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// randomList sets every field by reflection, so the tests fail for one that lists.go lacks.
func randomList[T any](r *rand.Rand) []T {
	list := make([]T, 3)
	for i := range list[1:] {
		value, _ := quick.Value(reflect.TypeFor[T](), r)
		list[i] = value.Interface().(T)
	}
	return list
}

func randomManifest(seed int64) *Manifest {
	r := rand.New(rand.NewSource(seed))
	m := &Manifest{
		Producers: randomList[producers.Producer](r), Segments: randomList[segment.Row](r), Chain: randomList[ChainEntry](r),
		LeaderEpochs: randomList[epochStart](r), Modified: map[string]int64{epochsField + "[]" + producersField + "[]": 1},
	}
	for i, p := range m.Producers {
		m.Producers[i].Batches = p.Batches[:len(p.Batches)%3]
	}
	return m
}

func checkUnmarshal(t *testing.T, body []byte) {
	want := new(Manifest)
	wantErr := json.Unmarshal(body, want)
	if got, err := unmarshal(body); (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
		t.Fatalf("%s:\n got %+v, %v\nwant %+v, %v", body, got, err, want, wantErr)
	}
}

func TestListsMatchEncodingJSON(t *testing.T) {
	for seed := range int64(100) {
		m := randomManifest(seed)
		body, _ := json.Marshal(m)
		if got, err := m.marshal(); err != nil || !bytes.Equal(got, body) {
			t.Fatalf("encoded %s, %v, want %s", got, err, body)
		}
		checkUnmarshal(t, body)
		if cutList(&body, producersField, readProducer) == nil || cutList(&body, `,"segments":`, readRow) == nil ||
			cutList(&body, `,"chain":`, readChainEntry) == nil || cutList(&body, epochsField, readEpochStart) == nil {
			t.Fatalf("a list is left to encoding/json: %s", body)
		}
	}
}

func TestListsInOtherForms(t *testing.T) {
	body, _ := json.Marshal(randomManifest(1))
	for i := range body {
		checkUnmarshal(t, body[:i])
		checkUnmarshal(t, slices.Delete(slices.Clone(body), i, i+1))
		for _, c := range []byte(" 09-") {
			checkUnmarshal(t, slices.Insert(slices.Clone(body), i, c))
		}
	}
	const nested = `{"later":{"a":1,"segments":[{"b":1,"e":1,"n":1,"m":1}]}`
	checkUnmarshal(t, []byte(nested+`}`))
	checkUnmarshal(t, []byte(nested+`,"segments":[{"b":2,"e":2,"n":2,"m":2}]}`))
	checkUnmarshal(t, bytes.ReplaceAll(body, []byte(`,"seen"`), []byte(`,"later":1,"seen"`)))
}
