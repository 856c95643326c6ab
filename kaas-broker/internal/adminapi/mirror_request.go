package adminapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// MirrorResourceType is the type of a mirror as a configuration resource. Apache Kafka refuses it
// with INVALID_REQUEST.
//
// A change is an IncrementalAlterConfigs request that sets keys of one mirror, and needs Alter on
// the cluster. The status is read with DescribeConfigs v4 or later, and needs Describe on the
// cluster. Any broker accepts both, and forwards them to the active controller.
const MirrorResourceType kmsg.ConfigResourceType = 100

// The options of a mirror. A request may set several, and the others keep their values.
const (
	// KeySource is the text of Kafka client properties, with bootstrap.servers, and with PEM in
	// place of paths. It is write-only, and replaces all earlier properties.
	KeySource = "source"
	// KeyTopics, KeyExcludeTopics and KeyGroups are regular expressions that match whole names, so
	// the empty one matches nothing. The topic patterns only select new topics.
	KeyTopics        = "topics"
	KeyExcludeTopics = "exclude.topics"
	KeyGroups        = "groups"
	// KeyMaxBytesPerSecond limits the fetches of each broker. 0 means no limit.
	KeyMaxBytesPerSecond = "max.bytes.per.second"
	// KeyPaused is "true" or "false".
	KeyPaused = "paused"
)

// The defaults of the patterns.
const (
	DefaultTopics        = ".*"
	DefaultExcludeTopics = "__.*"
	DefaultGroups        = ".*"
)

// CompilePattern returns an expression that matches whole names.
func CompilePattern(pattern string) (*regexp.Regexp, error) {
	if _, err := regexp.Compile(pattern); err != nil { // the parentheses below would complete "a)|(b"
		return nil, err
	}
	return regexp.Compile(`^(?s:` + pattern + `)$`)
}

// The actions are write-only keys. A request has at most one. Only KeyCreate and promotions have
// options.
// A list of topics is separated by commas, or is AllTopics.
const (
	// KeyCreate is "true", and needs KeySource. The source must be reachable. Repeating it with the
	// same options succeeds. The topics are created in the background: see MirrorStatus.Synced.
	KeyCreate = "create"
	// KeyPromote starts the planned promotion of a list of topics. It goes on in the background until
	// they are StatePromoted, or it is canceled.
	KeyPromote = "promote"
	// KeyForcePromote promotes a list of topics without asking the source. Read their lag first.
	KeyForcePromote = "promote.force"
	// KeyCancelPromote ends the planned promotion of a list of topics.
	KeyCancelPromote = "promote.cancel"
	// KeyResync soft-deletes topics and copies them again. It is a list of MirrorTopic.ID, so a repeat
	// does nothing, or EmptyTopics.
	KeyResync = "resync"
	// KeyDelete is "true". It is refused while a partition follows the source.
	KeyDelete = "delete"
)

const (
	// AllTopics stands for all topics of a mirror. After they are promoted, nothing more is copied.
	AllTopics = "*"
	// EmptyTopics stands for all blocked topics without records.
	EmptyTopics = "empty"
)

// The options of a promotion are regular expressions that match whole names.
const (
	// KeyPromoteExcludeTopics goes with AllTopics. These topics stay read-only, and keep following.
	KeyPromoteExcludeTopics = "promote.exclude.topics"
	// KeyPromoteExcludeGroups selects groups that a planned promotion neither waits for nor compares.
	KeyPromoteExcludeGroups = "promote.exclude.groups"
)

// The keys that can be read, one for each request. Their values are JSON.
const (
	// KeyStatus is an array of MirrorStatus, sorted by name.
	KeyStatus = "status"
	// KeyCheck is an array of Finding, for which the controller reads the source. It needs Alter or
	// DescribeConfigs on the cluster.
	KeyCheck = "check"
	// KeyCheckOffline is KeyCheck from the controller's memory alone.
	KeyCheckOffline = "check.offline"
	// KeyLocalRecords, followed by a MirrorTopic.ID, is the array of LocalRecords that a resync of
	// that topic would remove. It needs Alter on the cluster.
	KeyLocalRecords = "local.records."
	// KeyInherited, of the mirror "", has the settings that topics have from the defaults of a source,
	// by topic. It covers the topics on which the client has DescribeConfigs.
	KeyInherited = "inherited"
)

// MirrorError is a broker's refusal. Code is RESOURCE_NOT_FOUND for an unknown mirror,
// DUPLICATE_RESOURCE for a name in use, and INVALID_CONFIG for a change that cannot be made.
// NOT_CONTROLLER and REQUEST_TIMED_OUT may be retried.
type MirrorError struct {
	Code    *kerr.Error
	Message string
}

func (e *MirrorError) Error() string { return e.Message }
func (e *MirrorError) Unwrap() error { return e.Code }

// ErrUnknownKey means that the broker has not answered with the key that was asked for.
var ErrUnknownKey = errors.New("the brokers do not support this request; upgrade them")

var errMalformed = errors.New("the broker's response does not match the request")

// MirrorChangeRequest returns the request that sets keys of a mirror.
func MirrorChangeRequest(name string, keys map[string]string) *kmsg.IncrementalAlterConfigsRequest {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: MirrorResourceType, ResourceName: name}
	keys = splitValues(keys)
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: new(keys[key])})
	}
	return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}}
}

// MirrorChangeResult reads the response to a MirrorChangeRequest. A refusal is a *MirrorError.
func MirrorChangeResult(response *kmsg.IncrementalAlterConfigsResponse) error {
	if len(response.Resources) != 1 {
		return errMalformed
	}
	return errorOf(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
}

// MirrorStatusRequest returns the request for the status of a mirror, or with "" of all mirrors.
func MirrorStatusRequest(name string) *kmsg.DescribeConfigsRequest {
	return readRequest(name, KeyStatus)
}

func readRequest(name, key string) *kmsg.DescribeConfigsRequest {
	return &kmsg.DescribeConfigsRequest{
		Version:   4,
		Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: MirrorResourceType, ResourceName: name, ConfigNames: []string{key}}},
	}
}

// MirrorStatusResult reads the response to a MirrorStatusRequest. A refusal is a *MirrorError.
func MirrorStatusResult(response *kmsg.DescribeConfigsResponse) ([]MirrorStatus, error) {
	all, err := readResult[[]MirrorStatus](response, KeyStatus)
	if err == nil && response.Resources[0].ResourceName != "" && len(all) != 1 {
		return nil, errMalformed
	}
	return all, err
}

// ReadMirror returns the value of a key of a mirror. A refusal is a *MirrorError.
func ReadMirror[T any](ctx context.Context, cluster kmsg.Requestor, name, key string) (value T, _ error) {
	response, err := readRequest(name, key).RequestWith(ctx, cluster)
	if err != nil {
		return value, err
	}
	return readResult[T](response, key)
}

func readResult[T any](response *kmsg.DescribeConfigsResponse, key string) (value T, _ error) {
	if len(response.Resources) != 1 {
		return value, ErrUnknownKey
	}
	resource := response.Resources[0]
	if err := errorOf(resource.ErrorCode, resource.ErrorMessage); err != nil {
		return value, err
	}
	if len(resource.Configs) != 1 || resource.Configs[0].Name != key || resource.Configs[0].Value == nil {
		return value, ErrUnknownKey
	}
	if err := json.Unmarshal([]byte(*resource.Configs[0].Value), &value); err != nil {
		return value, fmt.Errorf("decode the key %s of a mirror: %w", key, err)
	}
	return value, nil
}

func errorOf(code int16, message *string) error {
	known := kerr.TypedErrorForCode(code)
	switch {
	case known == nil:
		return nil
	case message == nil || *message == "":
		return &MirrorError{known, known.Error()}
	}
	return &MirrorError{known, *message}
}
