package declare

import (
	"context"
	"time"
)

// Platform is what runs a broker, where that is more than a machine, such as Kubernetes. Each field
// is optional, and the zero value is a plain machine.
type Platform struct {
	// Deployment names the installation that this broker belongs to, such as NAMESPACE/RELEASE, in
	// at most 150 bytes. While a broker of another deployment uses the directories, this one is refused
	// with clusterdir.ErrInUse. That refusal is stored, and lasts after the other deployment has
	// stopped. Empty: any broker may share them.
	Deployment string
	// TakeOverFrom ends that refusal if it names the other deployment, and none of its brokers runs.
	TakeOverFrom string
	// MayCreateCluster is asked when a directory without data of kaas may be a missing mount, as a local
	// one in a cluster. If it returns nil, the broker creates a cluster there. With it, the platform also
	// vouches for the mounts of new volumes. nil: the broker is refused until kaas init has run.
	MayCreateCluster func(ctx context.Context) error

	// Advertised overrides advertised.listeners for the listeners that it names, in upper or lower
	// case. It is for addresses that only the platform knows. Other brokers do not use them.
	Advertised map[string]Address
	// OutsideListeners names listeners that need an entry in Advertised. The broker is a standby until
	// each has one and, with TLS, a certificate for its host. A listener's function, which may be nil,
	// is called every second. It returns what else is pending, such as a load balancer, or "".
	OutsideListeners map[string]func() string

	// Elected is called each time this broker becomes the active controller, and runs beside the
	// controller until ctx ends. nil: only clients change topics.
	Elected func(ctx context.Context, term Term)
	// CheckPlatform returns nil if this broker reaches what Elected works with, such as the
	// Kubernetes API server. Each broker of a cluster calls it every 5 s, with a timeout in ctx. An
	// active controller whose checks fail resigns if those of another broker succeed. nil: no checks.
	CheckPlatform func(ctx context.Context) error
	// MissingData names the topics that are declared for data which the volume lacks. The active
	// controller reports them, and does not create them automatically; while known is false, it
	// creates no topic automatically. It must not block. nil: no data is missing.
	MissingData func() (topics []string, known bool)

	// TopicLimit returns the limits for a topic's name. For a topic with limits, their Unread replaces
	// the known of MissingData. No prefix may begin with another, and a prefix is itself a name with
	// its limits. The Prefix for a share group's id is the one that the group's dead-letter topic
	// must have; Unread without a Prefix makes dead letters wait. It must be fast, and must not call
	// the broker. nil: there are none.
	TopicLimit func(topic string) TopicLimit
	// TopicPrefixes lists the prefixes of TopicLimit, so that the metrics and warnings about MaxBytes
	// include those without topics. It must be fast. May be nil.
	TopicPrefixes func() []string
	// QuotaGroup returns a name for the users that share one bucket on this broker for a quota, such
	// as producer_byte_rate, or "" if the user has its own. Each of them needs that quota in the
	// policy. It is called for each request, so it must be fast. nil: no users share a bucket.
	QuotaGroup func(user, quota string) string

	// DelayReady makes /readyz fail with its error although the broker is ready. It must not block.
	// nil: /readyz follows the broker.
	DelayReady func() error
	// SuccessorPending reports whether new clients reach only this broker, and the platform is
	// starting another one. A stopping broker of a cluster keeps serving while that is so, within its
	// shutdown timeout. apart is the time between the shutdown of the last other broker and that of
	// this one, and 0 while another one is alive. ctx has a timeout. nil: a stopping broker waits
	// only for successors that wait for DNS caches.
	SuccessorPending func(ctx context.Context, apart time.Duration) bool
}
