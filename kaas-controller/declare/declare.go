// Package declare holds the types and errors that a broker shares with a platform that declares its
// topics, users and addresses, such as kaas-k8s. Both import this package, so the platform does not
// depend on the broker. A Platform is what the broker asks of it, and a Term what it
// may ask of the active controller.
package declare

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-auth"
)

var (
	// ErrRefused means that a declaration must change before it can be applied, so a retry is
	// useless. ReasonOf gives the reason.
	ErrRefused = errors.New("refused")
	// ErrNoTopic means that there is no topic with this id, or that its data is gone.
	ErrNoTopic = errors.New("no such topic")
	// ErrSettling means that a healthy broker is not ready yet, because DNS caches may still have its
	// former address.
	ErrSettling = errors.New("the broker waits until DNS caches have its new address (kaas.address.settle.ms)")
	// ErrInvalidConfig means that the name or the value of a topic setting is not valid.
	ErrInvalidConfig = errors.New("invalid configuration")
	// ErrInvalidVolumeBinding is an ErrInvalidConfig: a topic names a volume that does not exist, or
	// no volume that it names or selects accepts partitions.
	ErrInvalidVolumeBinding = fmt.Errorf("%w: invalid volume binding", ErrInvalidConfig)
)

// Address is the advertised address of a listener.
type Address struct {
	Host string
	Port uint16
}

// DeclaredUser is an object outside of the cluster that declares the ACLs and quotas of a principal.
type DeclaredUser struct {
	// Name is the object's name. Its principal is the user of that name, unless Spec says otherwise.
	Name string
	// UID distinguishes the object from earlier and later objects of the same name.
	UID string
	// Spec is the spec of a KafkaUser, in JSON.
	Spec json.RawMessage
	// Password is a new credential for a user whose Spec has a SCRAM type. nil keeps the present one.
	Password *auth.Credential
	// RevokePassword removes the password that the object has set.
	RevokePassword bool
}

// TopicLimit applies to all topics whose names begin with a prefix, however they are created or
// changed. They cannot name or select a further reserved volume. Limits refuse growth, and delete no
// live topic.
type TopicLimit struct {
	// Prefix is empty for a topic without limits.
	Prefix string
	// Team names the owner of the prefix in messages. Empty: the prefix does.
	Team string
	// MaxPartitions is the limit for all of these topics together. Soft-deleted topics may have as
	// many partitions again; beyond that, the oldest are purged.
	MaxPartitions int
	// MaxBytes limits the local bytes of their live and soft-deleted topics. A segment that was
	// rolled within a leader epoch counts as at least 1 MiB. If the stored bytes reach the limit,
	// soft-deleted topics are purged if that is enough. Otherwise Produce and clones are refused at
	// the limit, a few heartbeats late. 0: no limit.
	MaxBytes int64
	// Unread means that their declarations have not been read, so none is created automatically.
	Unread bool
}

// Volume is a directory for topics that all brokers of a cluster reach (Kafka's log directory).
type Volume struct {
	Name string
	Path string
	// Labels let topics select volumes.
	Labels map[string]string
	// Reserved volumes take only topics that name or select them.
	Reserved bool
	// Cordoned volumes take no further partitions. Their present partitions are still served.
	Cordoned bool
}
