package model

import (
	"maps"
	"reflect"
	"slices"
	"time"
)

// Setup is what a script's cluster is started with.
type Setup struct {
	Brokers          int
	Volumes          []string
	Authorizer       bool
	AutoCreate       bool
	Remote           bool
	RemoteDelay      time.Duration
	SoftDeletion     time.Duration
	OffsetsRetention time.Duration
}

// Model is a cluster, the source of its mirror, and its backups.
type Model struct {
	Here, Source *Cluster
	Backups      map[string]*Snapshot

	clock
	serial   int             // of the last topic
	restores int             // of the whole cluster
	usedIDs  map[string]bool // of topics
	// untiered is when each topic's tiering was last disabled, by its serial.
	untiered map[int]time.Time
	// The cluster does not own the repository after a restore or a repair, until it adopts it.
	backedUp, disowned bool
	saved              int // the number of the last backup in the repository
	everTiered         bool
	droppedLetters     bool
}

// Cluster is all that a snapshot copies, and the snapshots themselves.
type Cluster struct {
	Setup
	Topics       map[string]*Topic
	Deleted      []*Topic // soft-deleted, the oldest first
	Groups       map[string]*Group
	Transactions map[string]*Transaction // the open ones
	Snapshots    map[string]*Snapshot
	Mirror       *Mirror
	ACLs         map[ACL]bool
	Passwords    map[string]string
	// Settings are the dynamic settings and quotas, by "broker", "group NAME" or "user NAME".
	Settings map[string]map[string]string

	drained map[int]bool
	garbage map[string]*expiry // stored things that nothing owns
}

// Topic is one incarnation of a name.
type Topic struct {
	Serial     int
	Name       string
	ID         string // empty until it has been seen
	Config     map[string]string
	Partitions []*Partition
	// Met are the features that have been used on the topic, or on the source of its copy.
	Met map[string]bool

	created  time.Time
	follows  bool // a mirror
	mirrored bool // it follows, or was promoted by the present mirror
	orphaned bool // it was restored after the deletion of its mirror, which promotes it within seconds
	deletion *deletion
	// adopted means that an adoption of the remote store may just have protected its objects.
	adopted bool
	// uploadedPartitions is the highest partition count that those objects may have.
	uploadedPartitions int
	// mayPause means that a repair may just have paused its cleanup.
	mayPause bool
	// response is from the last check. If returned is set, that was of the original of this topic.
	response Response
	returned bool
}

type deletion struct {
	at     time.Time
	uptime time.Duration // at that time
	keep   time.Duration
	// mayKeep is its time after an adoption of the remote store, which may have objects of the
	// topic. If it is known to have some, keep has that time too.
	mayKeep time.Duration
	expiry
}

// Partition is a log, and the positions of groups in it.
type Partition struct {
	start, end   int64
	records      []*record
	positions    map[string]*position // by group
	volumes      []string             // it is on one of these
	leader       int                  // if a step has just chosen it
	newest       time.Time            // of the last record or marker
	localStart   int64
	replicas     int // as of the last check
	wantReplicas int // if a step has just decided it

	// Until the next check, these may have happened.
	marked  bool // markers have raised the end
	trimmed bool // retention has raised the start
	evicted bool // records have left the volume
}

type record struct {
	Record
	time        time.Time
	transaction string // while that is open
	aborted     bool
	closed      bool // its segment has been rolled
	response    Response
	expiry
}

// position is a committed offset, or the start offset of a share group.
type position struct {
	copied bool // by a mirror, which renews its commit time only after half of the retention

	low, high int64
	time      time.Time
	// implied means that it is only shown, for a partition that was added later and never fetched.
	implied bool
	// renewed is when its key last had an offset of a soft-deleted topic.
	renewed  time.Time
	response Response
	expiry
}

// Group is of any type. Only a streams group has more than one member.
type Group struct {
	Share bool
	// Protocol and Topic are those of the member.
	Protocol, Topic string

	left time.Time // when it lost its member
	// evicted means that its member may just have been removed, so that it fetches restored
	// offsets.
	evicted bool
	// losesTasks means that a replacement has just evicted the members with active tasks.
	losesTasks bool
	// assigned means that its member has partitions, so that a replacement must evict it.
	assigned bool

	lastType   string // as of the last check
	streams    StreamsView
	rebalanced time.Time // of a streams group
}

// Transaction is open. Its records name it.
type Transaction struct {
	deadline time.Time
	staged   []stagedOffset
	expiry
}

type stagedOffset struct {
	group            string
	topic, partition int
	offset           int64
	sent             time.Time
}

// Snapshot is a copy of a cluster, which never changes.
type Snapshot struct {
	content  func() *Cluster // returns a new copy
	restores int             // of the model at that time
	taken    time.Time
	keep     time.Duration
	expiry
}

// New returns the model of empty clusters.
func New(setup Setup, now time.Time) *Model {
	const year = 365 * 24 * time.Hour
	source := Setup{Brokers: 1, Volumes: []string{defaultVolume}, OffsetsRetention: year, Authorizer: true}
	return &Model{
		Here: newCluster(setup), Source: newCluster(source), Backups: map[string]*Snapshot{},
		clock: clock{now: now, began: now, started: now}, usedIDs: map[string]bool{}, untiered: map[int]time.Time{},
	}
}

func newCluster(setup Setup) *Cluster {
	return &Cluster{
		Setup: setup, Topics: map[string]*Topic{}, Groups: map[string]*Group{}, Transactions: map[string]*Transaction{},
		Snapshots: map[string]*Snapshot{}, ACLs: map[ACL]bool{}, Passwords: map[string]string{},
		Settings: map[string]map[string]string{}, drained: map[int]bool{}, garbage: map[string]*expiry{},
	}
}

// stored returns the live topics by name, and then the soft-deleted ones.
func (c *Cluster) stored() (topics []*Topic) {
	for _, name := range sorted(c.Topics) {
		topics = append(topics, c.Topics[name])
	}
	return append(topics, c.Deleted...)
}

// eachPartition includes those of soft-deleted topics.
func (c *Cluster) eachPartition(do func(*Topic, *Partition)) {
	for _, t := range c.stored() {
		for _, p := range t.Partitions {
			do(t, p)
		}
	}
}

func (c *Cluster) withSerial(serial int) *Topic {
	topics := c.stored()
	if i := slices.IndexFunc(topics, func(t *Topic) bool { return t.Serial == serial }); i >= 0 {
		return topics[i]
	}
	return nil
}

func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// deepCopy shares only functions and times with its original.
func deepCopy[T any](original *T) *T {
	detach(reflect.ValueOf(&original).Elem())
	return original
}

// detach replaces everything that an addressable value refers to with a copy.
func detach(v reflect.Value) {
	v = reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem() // also for unexported fields
	copyOf := func(original reflect.Value) reflect.Value {
		fresh := reflect.New(original.Type()).Elem()
		fresh.Set(original)
		detach(fresh)
		return fresh
	}
	switch kind := v.Kind(); {
	case kind == reflect.Struct && v.Type() != reflect.TypeFor[time.Time]():
		for i := range v.NumField() {
			detach(v.Field(i))
		}
	case kind == reflect.Pointer && !v.IsNil():
		v.Set(copyOf(v.Elem()).Addr())
	case kind == reflect.Slice:
		v.Set(reflect.AppendSlice(reflect.Zero(v.Type()), v))
		for i := range v.Len() {
			detach(v.Index(i))
		}
	case kind == reflect.Map && !v.IsNil():
		fresh := reflect.MakeMapWithSize(v.Type(), v.Len())
		for key, value := range v.Seq2() {
			fresh.SetMapIndex(key, copyOf(value))
		}
		v.Set(fresh)
	}
}
