package adminapi

import (
	"encoding/json"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// CheckupQuery is the tagged field of a DescribeConfigs request that names no resources. It needs
// DescribeConfigs on the cluster. The response has the Checkup of the broker that was addressed.
type CheckupQuery struct {
	// Diagnostics also needs Alter on the cluster, because they name every topic and group.
	Diagnostics bool `json:"diagnostics,omitzero"`
	// OnlyVolumes asks only for Volumes and ClusterVolume, which take no file call.
	OnlyVolumes bool `json:"onlyVolumes,omitzero"`
}

// Checkup is what `kaas doctor` needs to know of one broker. The command judges it.
type Checkup struct {
	Outcome

	Broker    int32         `json:"broker"`
	ClusterID string        `json:"clusterId"`
	Version   string        `json:"version"`
	Time      time.Time     `json:"time"`
	Uptime    time.Duration `json:"uptime"`
	Machine   Machine       `json:"machine"`

	InMemory    bool    `json:"inMemory"`
	AllowUnsafe bool    `json:"allowUnsafe"`
	Mounts      []Mount `json:"mounts"`
	// Volumes are those for topics.
	Volumes []VolumeSpace `json:"volumes"`
	// ClusterVolume is nil unless the cluster directory is outside of the data directory.
	ClusterVolume *VolumeSpace `json:"clusterVolume,omitempty"`
	// OwnClusterVolume means that the cluster directory shares its free space with no topics.
	OwnClusterVolume bool `json:"ownClusterVolume"`
	// ExposedFiles are keys and password verifiers that every user of the volume may read.
	ExposedFiles []string `json:"exposedFiles"`
	// StorageNotes are advice that fails no check.
	StorageNotes []string `json:"storageNotes,omitempty"`
	// FilesError says why ExposedFiles is unknown. OwnClusterVolume may then be wrongly true.
	FilesError string `json:"filesError,omitempty"`

	Listeners    []Listener `json:"listeners"`
	Authorizer   bool       `json:"authorizer"`
	AllowUnruled bool       `json:"allowUnruled"`
	// OpenACLs give everyone access to the cluster, or to all resources of a type.
	OpenACLs []auth.Rule `json:"openAcls"`
	// AnonymousSuperUser means that super.users has User:ANONYMOUS.
	AnonymousSuperUser bool   `json:"anonymousSuperUser"`
	LogLevel           string `json:"logLevel"` // at the start

	AutoCreate bool          `json:"autoCreate"`
	SoftDelete time.Duration `json:"softDelete"`
	Unsynced   TopicSet      `json:"unsynced"` // flush.messages is above 1
	Producers  []Producer    `json:"producers"`

	Tiered            bool          `json:"tiered"`
	RemoteDeleteDelay time.Duration `json:"remoteDeleteDelay"`
	// LastBackup is known only to the active controller. It is the zero time if there is no backup.
	LastBackup *time.Time `json:"lastBackup,omitempty"`
	// LastBackupElsewhere is BackupState.LastElsewhere.
	LastBackupElsewhere *time.Time `json:"lastBackupElsewhere,omitempty"`
	// LastScrape is when metrics were last scraped or pushed, and zero if they never were.
	LastScrape time.Time `json:"lastScrape,omitzero"`
	// HealthOnNetwork means that the health port is open, and not only on loopback.
	HealthOnNetwork bool `json:"healthOnNetwork"`

	Diagnostics *Diagnostics `json:"diagnostics,omitempty"`
}

// Machine describes a broker's process and its limits. An unknown or absent limit is 0.
type Machine struct {
	Go       string `json:"go"`
	Platform string `json:"platform"`
	// BootID is the same for all processes and containers on one kernel. It is empty if unknown.
	BootID      string  `json:"bootId"`
	CPUs        int     `json:"cpus"`
	CPULimit    float64 `json:"cpuLimit"`
	MemoryLimit int64   `json:"memoryLimit"`
	MemoryUsed  int64   `json:"memoryUsed"` // by the Go runtime
	FileLimit   int64   `json:"fileLimit"`
	FilesNeeded int64   `json:"filesNeeded"`
}

// Mount is the file system of a volume or of the cluster directory. Source and Options have only
// what is known not to be a credential.
type Mount struct {
	Volume  string `json:"volume"`
	Path    string `json:"path"`
	Type    string `json:"type"`
	Point   string `json:"point"`
	Source  string `json:"source,omitempty"`
	Options string `json:"options"`
	// Concerns say why it is not a supported platform, or what to change.
	Concerns []string `json:"concerns,omitempty"`
}

// VolumeSpace is the last measured space of a volume. The sizes are -1 if they are unknown, as
// while the volume is offline.
type VolumeSpace struct {
	Name       string `json:"name"`
	Path       string `json:"path"`
	FreeBytes  int64  `json:"freeBytes"`
	TotalBytes int64  `json:"totalBytes"`
}

// Listener is one of a broker's listeners for clients.
type Listener struct {
	Name               string `json:"name"`
	Loopback           bool   `json:"loopback"`
	AdvertisesLoopback bool   `json:"advertisesLoopback"`
	Encrypts           bool   `json:"encrypts"`
	Authenticates      bool   `json:"authenticates"`
}

// TopicSet says where a topic setting has some value.
type TopicSet struct {
	// Default means that the broker's default has it. Topics is empty then.
	Default bool `json:"default"`
	// Topics has an empty name for each topic that the client may not describe.
	Topics []string `json:"topics"`
}

// ProducerTrait is something that a broker has observed of a producer.
type ProducerTrait string

// The traits.
const (
	Writes        ProducerTrait = "writes"
	NoQuota       ProducerTrait = "no-quota"  // no producer_byte_rate applies at the time of the query
	NoAcks        ProducerTrait = "weak-acks" // acks is 0
	NotIdempotent ProducerTrait = "not-idempotent"
	SmallBatches  ProducerTrait = "small-batches" // full batches wait for the syncs of earlier ones
)

// Producer is the latest observation of a trait for one principal and client id.
type Producer struct {
	Trait ProducerTrait `json:"trait"`
	// Principal, ClientID and Topic are empty if the client may not describe the topic.
	Principal string    `json:"principal,omitempty"`
	ClientID  string    `json:"clientId"`
	Topic     string    `json:"topic"`
	Seen      time.Time `json:"seen"`
	// With SmallBatches, these are the means of a batch's size and of its wait, and the batch.size
	// that would help.
	BatchBytes int           `json:"batchBytes,omitzero"`
	Wait       time.Duration `json:"wait,omitzero"`
	BatchSize  int           `json:"batchSize,omitzero"`
}

// Diagnostics are for a bug report.
type Diagnostics struct {
	Health     json.RawMessage `json:"health"`            // as /healthz
	Metrics    string          `json:"metrics,omitempty"` // as /metrics
	Goroutines string          `json:"goroutines"`
	// Heartbeats are those of all brokers. Only the active controller of a cluster has them.
	Heartbeats json.RawMessage `json:"heartbeats,omitempty"`
	// Single means that there is no cluster, and so no heartbeats.
	Single bool `json:"single,omitzero"`
	// ListenerSettings are those with the prefix listener.name., which DescribeConfigs omits. A
	// secret's value is nil.
	ListenerSettings map[string]*string `json:"listenerSettings,omitempty"`
	// Missing says what the broker has left out.
	Missing []string `json:"missing,omitempty"`
}
