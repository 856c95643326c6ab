package adminapi

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// tag is far above the numbers that Kafka assigns, which begin at 0.
const tag = 0x6b61

// plannedTag is that of Planned, because v0.0.10 takes a CreateTopics request with tag for a restore.
const plannedTag = tag + 1

func tagOf[T Field](value T) uint32 {
	if _, is := any(value).(Planned); is {
		return plannedTag
	}
	return tag
}

// Field lists the values of kaas's tagged field. Apache Kafka and older releases ignore the field
// in a request, and respond without it.
type Field interface {
	Envelope | Outdated | []TieredPartition | Coverage | CheckDeletion | DeletionOutcomes | Planned | DeadLetters
}

// Outdated refuses the tagged field of a command of v0.0.10.
type Outdated struct {
	Outcome
	// Drain makes kaas brokers drain print the error.
	Drain bool `json:"drain"`
}

// Put adds the field to a message.
func Put[T Field](tags *kmsg.Tags, value T) {
	data, _ := json.Marshal(value) // strings and numbers always encode
	tags.Set(tagOf(value), data)
}

// Has reports whether a message has the field, without decoding it.
func Has(tags *kmsg.Tags) (found bool) {
	tags.Each(func(number uint32, _ []byte) { found = found || number == tag })
	return found
}

// Get reads the field. found is false if the message does not have it.
func Get[T Field](tags *kmsg.Tags) (value T, found bool, err error) {
	tags.Each(func(number uint32, data []byte) {
		if number == tagOf(value) {
			found, err = true, json.Unmarshal(data, &value)
		}
	})
	return value, found, err
}
