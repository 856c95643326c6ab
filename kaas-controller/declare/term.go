package declare

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Term is one broker's time as the active controller, from its election until another controller
// follows. It is safe for concurrent use, and after the term its changes fail. A call that fails with
// an error other than ErrRefused or ErrNoTopic may succeed later.
type Term interface {
	Topics
	Users
	Mirrors

	// ClusterID is the id of the cluster.
	ClusterID() string
	// Epoch numbers the terms of a cluster: a later one has a higher number.
	Epoch() int32
	// Controller is the node id of this broker, and the number of its process: of two with one node id,
	// the later one has the higher. It is 0 where there can be no other broker.
	Controller() (node int32, incarnation int64)
	// RemoveBroker forgets a broker that will not come back; until then a dead one stays in the
	// assignment as fenced. The error is ErrRefused while it lives or something is assigned to it.
	RemoveBroker(node int32) error
	// Assignment is what the controller has decided: the brokers, and all topics with their states,
	// leaders and declarations. Nothing of it may be changed.
	Assignment() *assignment.Assignment
	// Watch sends to ch after each change of the assignment without ever waiting for it: give it a
	// buffer of one, and read Assignment after each receipt. stop ends it; ch is never closed.
	Watch(ch chan<- struct{}) (stop func())
	// LastBackup is the time of the newest snapshot that `kaas snapshots delete --backed-up` has deleted.
	// It is zero if there is none, and in the first moments of the term. It never blocks.
	LastBackup() time.Time
}

// Topics is the part of a Term that manages topics.
type Topics interface {
	// Declare makes a topic what its declaration says, and returns the topic as it is now. One that is
	// not there is made. Of a topic that has followed a declaration before, only what differs between
	// the two declarations is changed: what clients have changed since stays, and shows in the returned
	// topic. A key of RetentionKeys that the declaration omits stays if its default would delete
	// records sooner, and is then in the topic's Inherited.
	//
	// A declaration without a UID announces an object that is about to be written for a topic: the
	// topic stays as it is, and is remembered to have been declared so.
	//
	// The error is ErrRefused when the declaration has to change first, and ErrNoTopic when a client
	// has deleted the topic that the object declared, or that it was announced for.
	Declare(ctx context.Context, topic string, d assignment.Declaration) (*assignment.Topic, error)
	// Undeclare forgets the declaration of a topic: the object that declared it is gone, and the topic
	// goes on. The row of a deleted topic stays until this is called, so that a declaration which has
	// outlived its topic is not taken for a new one.
	Undeclare(ctx context.Context, id uuid.UUID) error
	// SetGuard says what clients may not do to a topic: they get POLICY_VIOLATION. Declare and Keep are
	// not affected. The error is ErrNoTopic when the topic is not in service.
	SetGuard(ctx context.Context, id uuid.UUID, guard assignment.Guard) error
	// Keep takes a topic out of service, as if it were deleted. Its data goes after keepFor, of which
	// only the time counts in which the cluster has a controller; 0 deletes it at once. The name is
	// free.
	Keep(ctx context.Context, id uuid.UUID, keepFor time.Duration) error
	// Restore brings a soft-deleted topic back, and deletes a topic of its name that never had a
	// record. The error is ErrNoTopic when its data is gone, and ErrRefused when another topic keeps
	// its name.
	Restore(ctx context.Context, id uuid.UUID) (*assignment.Topic, error)
	// Size is how many bytes a topic takes on its volumes, whatever its state. It asks for every file.
	Size(ctx context.Context, topic *assignment.Topic) (int64, error)
	// Volumes are the places for topics, the default one first. Nothing of it may be changed.
	Volumes() []Volume
	// OutsideBinding counts the partitions of a topic that lie on a volume which its configuration does
	// not allow.
	OutsideBinding(topic *assignment.Topic) int
	// MoveTopic has all partitions of a topic moved to a volume. It returns as soon as that is decided.
	// Their leaders move them one after the other, and clients are served meanwhile; Assignment tells
	// how far they are. It can be repeated, and a later call for another volume takes its place.
	//
	// The error is ErrNoTopic when the topic is gone, and ErrRefused when the volume is not there or
	// takes no partitions.
	MoveTopic(ctx context.Context, topic *assignment.Topic, volume string) error
	// Partitions counts the partitions of all topics, and those of them that clients see as leaderless.
	Partitions() (all, leaderless int)
}

// Users is the part of a Term that manages passwords, ACLs and quotas.
type Users interface {
	// DeclaredUsers are the names of the objects that the cluster follows.
	DeclaredUsers() []string
	// DeclaredUser is an object as it was when it was applied last.
	DeclaredUser(name string) (d DeclaredUser, known bool)
	// PasswordRevision returns the revision of the credential that an object gave last, or "".
	PasswordRevision(name string) string
	// DeclareUser gives a principal the ACLs and quotas that an object declares, and returns the
	// principal, such as User:ada. When an object is declared for the first time, they become what it
	// says. From then on only what differs between two declarations is changed: what administrators
	// have changed through Kafka since stays. A password that the object gave is removed when its Spec
	// has no SCRAM type any more. It returns when every broker uses the result, but waits at most about
	// 30 seconds for a broker that is frozen or cut off.
	//
	// The error is ErrRefused when the declaration has to change first.
	DeclareUser(ctx context.Context, d DeclaredUser) (principal string, err error)
	// UndeclareUser takes away what an object has given: it was deleted. It is no error if none of this
	// name was declared.
	UndeclareUser(ctx context.Context, name string) error
	// EnforcesACLs reports whether this broker has an authorizer. If not, every principal may do everything.
	EnforcesACLs() bool
	// IsPrivileged reports whether the object of this name would gain access to the cluster resource by
	// authenticating as a principal: it is a super user, or an ACL allows it an operation on the cluster.
	// ACLs of the principal that the object already declares do not count. The object has given them, or
	// an administrator has given them to it.
	IsPrivileged(name, principal string) bool
	// CertificatePrincipals returns the principals that this broker's listeners map a certificate's
	// subject to, such as CN=ada.
	CertificatePrincipals(subject string) []string
	// SetCertificateRevoked makes the brokers refuse the client certificates of a subject and close their
	// connections, or accept them again. name is the declaration that they were issued for.
	SetCertificateRevoked(ctx context.Context, name, subject string, revoked bool) error
}

// Mirrors is the part of a Term that manages mirrors.
type Mirrors interface {
	// DeclaredMirrors names the mirrors that objects outside of the cluster declare, sorted.
	DeclaredMirrors() []string
	// DeclareMirror creates or changes a mirror, and starts or cancels its promotion. The options and
	// the promotion are each applied only if they differ from the last declaration, so a change with
	// `kaas mirror` stays until then. New client properties are tried on the source, for up to 15
	// seconds.
	//
	// The error is ErrRefused when the declaration has to change first.
	DeclareMirror(ctx context.Context, d DeclaredMirror) error
	// UndeclareMirror pauses the mirror of a deleted object, and cancels its planned promotion. It
	// promotes and deletes nothing. It is no error if no mirror of this name is declared.
	UndeclareMirror(ctx context.Context, name string) error
	// MirrorStatus describes a mirror from memory. Its progress is measured every second.
	MirrorStatus(name string) (status MirrorStatus, known bool)
}
