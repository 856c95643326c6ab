package apply

import (
	"errors"
	"strings"
	"testing"
)

// What Apache Kafka 4 answers when a topic is made with a key that it does not know.
func TestAnotherKafkaCannotFollowStorage(t *testing.T) {
	refusal := errors.New("Unknown topic config name: kaas.volumes (INVALID_CONFIG)")
	if got := explainStorage(refusal); !errors.Is(got, refusal) || !strings.Contains(got.Error(), "leave spec.storage out here") {
		t.Error(got)
	}
	for _, other := range []error{nil, errors.New("Unknown topic config name: retention.hurs")} {
		if got := explainStorage(other); !errors.Is(got, other) {
			t.Errorf("%v became %v", other, got)
		}
	}
}
