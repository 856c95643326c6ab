// Package partitionrepair defines how `kaas repair-partition` asks a broker to repair a partition.
//
// The request and its response are JSON in a tagged field of ElectLeaders v2. The request names no
// topics, so Apache Kafka and older releases do nothing, and respond without the field.
package partitionrepair

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-storage"
)

// tag is far above the numbers that Kafka assigns, which begin at 0.
const tag = 0x6b61

// Request is for the broker that the partition is assigned to. Other brokers answer
// NOT_LEADER_OR_FOLLOWER.
type Request struct {
	Topic     string `json:"topic"` // declare.CoordinatorTopic for a coordinator partition
	Partition int32  `json:"partition"`
	DryRun    bool   `json:"dryRun"`
}

// Report is the result of a repair or of its dry run.
type Report struct {
	storage.Repair

	// Done is false in a dry run, and if the log is sound.
	Done      bool   `json:"done"`
	Volume    string `json:"volume"`
	Directory string `json:"directory"` // of the partition, as the broker sees it
}

// Response has a Report unless ErrorCode is set.
type Response struct {
	Report       Report `json:"report"`
	ErrorCode    int16  `json:"errorCode"`
	ErrorMessage string `json:"errorMessage"`
}

// Put adds a Request or Response to the tagged fields of a message.
func Put[T Request | Response](tags *kmsg.Tags, value T) {
	data, _ := json.Marshal(value) // strings and numbers always encode
	tags.Set(tag, data)
}

// Get reads the field. found is false if the message does not have it.
func Get[T Request | Response](tags *kmsg.Tags) (value T, found bool, err error) {
	tags.Each(func(number uint32, data []byte) {
		if number == tag {
			found, err = true, json.Unmarshal(data, &value)
		}
	})
	return value, found, err
}
