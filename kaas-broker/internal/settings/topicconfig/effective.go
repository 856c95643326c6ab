package topicconfig

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Effective is the effective configuration of one topic: its overrides on top of the broker's
// defaults.
type Effective struct {
	SegmentBytes       int64
	SegmentAge         time.Duration
	IndexIntervalBytes int
	// RetentionAge and RetentionBytes are negative without a limit.
	RetentionAge   time.Duration
	RetentionBytes int64
	// Delete and Compact are the words of cleanup.policy; both may be false.
	Delete, Compact      bool
	CleanupPaused        bool // the engine does neither
	DeleteRetention      time.Duration
	MinCompactionLag     time.Duration
	MaxCompactionLag     time.Duration
	MinCleanableRatio    float64
	FlushMessages        int64
	FlushInterval        time.Duration
	MaxMessageBytes      int
	Compression          batch.Compression // batch.KeepCompression for producer
	CompressionLevels    batch.Levels
	AppendTime           bool
	TimestampBeforeMaxMs int64 // math.MaxInt64 is no bound
	TimestampAfterMaxMs  int64 // math.MaxInt64 is no bound
	DownConversion       bool
	DeadLetters          bool                 // share groups may write their dead letters to it
	Remote               storage.RemoteConfig // without its Description
	// ProducerExpiry is the broker's producer.id.expiration.ms.
	ProducerExpiry time.Duration
	// VerifyTransactions is the broker's transaction.partition.verification.enable.
	VerifyTransactions bool
	// MinInSyncReplicas, and the broker's default.replication.factor, only decide how many replicas
	// clients are shown.
	MinInSyncReplicas, DefaultReplicationFactor int32
}

// Resolve computes a topic's effective configuration from its overrides. Invalid values are left
// out, so the result is usable even with an error, which joins one error for each of them. If one of
// them is a limit of retention or compaction, the cleanup is paused.
func Resolve(broker config.Values, overrides map[string]string) (Effective, error) {
	own, err := parseAll(overrides)
	r := resolver{broker: broker, own: own}
	e := r.effective()
	e.CleanupPaused = e.CleanupPaused || r.hasInvalidCleanup(overrides)
	if e.MinCompactionLag > e.MaxCompactionLag {
		conflict := &configdef.ValueError{
			Name: "min.compaction.lag.ms", Value: r.value("min.compaction.lag.ms").Text(),
			Reason: fmt.Sprintf("Value must be no more than max.compaction.lag.ms (%s)", r.value("max.compaction.lag.ms").Text()),
		}
		err = errors.Join(err, conflict)
	}
	if selector := r.value(VolumeSelector).Text(); selector != "" && r.value(Volumes).Text() != "" {
		conflict := &configdef.ValueError{Name: VolumeSelector, Value: selector, Reason: "Value must be empty when " + Volumes + " is set"}
		err = errors.Join(err, conflict)
	}
	return e, err
}

// Validate says whether a topic may be given these own values. The errors are
// *configdef.UnknownKeyError and *configdef.ValueError, joined when there are several, or that of
// CheckTiering.
func Validate(broker config.Values, overrides map[string]string) error {
	_, err := Resolve(broker, overrides)
	return cmp.Or(err, CheckTiering(broker, overrides))
}

// Defaults returns the values that a topic inherits, by broker key and in the topic key's unit.
// Settings without effect are left out.
func Defaults(broker config.Values) map[string]string {
	r, all := resolver{broker: broker}, map[string]string{}
	for _, key := range allKeys {
		switch from, _ := config.FindRunning(key.Broker); {
		case !from.Served, key.Name == "message.timestamp.difference.max.ms":
		case key.Name == "message.timestamp.before.max.ms", key.Name == "message.timestamp.after.max.ms":
			all[key.Broker] = strconv.FormatInt(r.timestampBound(key.Name), 10)
		default:
			all[key.Broker] = r.value(key.Name).Text()
		}
	}
	return all
}

// parseAll parses what can be parsed and joins the errors of the rest, in the order of the keys'
// names.
func parseAll(overrides map[string]string) (map[string]configdef.Value, error) {
	names := make([]string, 0, len(overrides))
	for name := range overrides {
		names = append(names, name)
	}
	slices.Sort(names)
	parsed := make(map[string]configdef.Value, len(names))
	var problems []error
	for _, name := range names {
		key, err := Lookup(name)
		if err != nil {
			problems = append(problems, err)
			continue
		}
		if err := CheckLength(name, overrides[name]); err != nil {
			problems = append(problems, err)
			continue
		}
		value, err := key.Parse(overrides[name])
		if err != nil {
			problems = append(problems, err)
			continue
		}
		parsed[name] = value
	}
	return parsed, errors.Join(problems...)
}

type resolver struct {
	broker config.Values
	own    map[string]configdef.Value
}

func (r resolver) effective() Effective {
	policy := r.value("cleanup.policy").List()
	return Effective{
		SegmentBytes:         r.segmentBytes(),
		SegmentAge:           r.duration("segment.ms"),
		IndexIntervalBytes:   int(r.value("index.interval.bytes").Int64()),
		RetentionAge:         r.duration("retention.ms"),
		RetentionBytes:       r.value("retention.bytes").Int64(),
		Delete:               slices.Contains(policy, "delete"),
		Compact:              slices.Contains(policy, "compact"),
		CleanupPaused:        r.value(CleanupPaused).Bool(),
		DeleteRetention:      r.duration("delete.retention.ms"),
		MinCompactionLag:     r.duration("min.compaction.lag.ms"),
		MaxCompactionLag:     r.duration("max.compaction.lag.ms"),
		MinCleanableRatio:    r.value("min.cleanable.dirty.ratio").Float64(),
		FlushMessages:        r.value("flush.messages").Int64(),
		FlushInterval:        r.duration("flush.ms"),
		MaxMessageBytes:      int(r.value("max.message.bytes").Int64()),
		Compression:          compression(r.value("compression.type").Text()),
		CompressionLevels:    r.compressionLevels(),
		AppendTime:           r.value("message.timestamp.type").Text() == "LogAppendTime",
		TimestampBeforeMaxMs: r.timestampBound("message.timestamp.before.max.ms"),
		TimestampAfterMaxMs:  r.timestampBound("message.timestamp.after.max.ms"),
		DownConversion:       r.value("message.downconversion.enable").Bool(),
		DeadLetters:          r.value(DeadLetters).Bool(),
		Remote:               r.remote(),
		ProducerExpiry:       r.producerExpiry(),
		VerifyTransactions:   r.verifyTransactions(),

		MinInSyncReplicas:        int32(r.value("min.insync.replicas").Int64()),
		DefaultReplicationFactor: r.defaultReplicationFactor(),
	}
}

// value returns the topic's own value, else the broker's, else the key's default.
func (r resolver) value(name string) configdef.Value {
	if value, ok := r.own[name]; ok {
		return value
	}
	key, err := Lookup(name)
	if err != nil {
		return configdef.Value{}
	}
	text, ok := brokerDefault(r.broker, key)
	if !ok {
		text = key.Default
	}
	value, err := key.Parse(text)
	if err != nil {
		value, _ = key.Parse(key.Default)
	}
	return value
}

// brokerDefault walks the chain of the key's broker key and gives the first value found in the unit
// of the topic key.
func brokerDefault(broker config.Values, key Key) (string, bool) {
	if key.Broker == "" {
		return "", false
	}
	for _, member := range config.Chain(key.Broker) {
		value, ok := broker.Lookup(member)
		if !ok {
			continue
		}
		if unit := unitMs(member); unit > 1 || member == "log.retention.ms" {
			return inMilliseconds(value.Int64(), unit), true
		}
		return value.Text(), true
	}
	return "", false
}

// unitMs is how many milliseconds the unit in the name of a broker key has.
func unitMs(name string) int64 {
	switch {
	case strings.HasSuffix(name, ".minutes"):
		return 60_000
	case strings.HasSuffix(name, ".hours"):
		return 3_600_000
	default:
		return 1
	}
}

// inMilliseconds keeps a negative duration, which means "without end", at -1.
func inMilliseconds(count, unit int64) string {
	if count < 0 {
		return "-1"
	}
	return strconv.FormatInt(count*unit, 10)
}

// timestampBound follows Kafka: the older common limit counts where the newer one is not set, or is
// no limit.
func (r resolver) timestampBound(name string) int64 {
	const older = "message.timestamp.difference.max.ms"
	bound := r.value(name).Int64()
	if r.isSet(older) && (bound == math.MaxInt64 || !r.isSet(name)) {
		return r.value(older).Int64()
	}
	return bound
}

// isSet reports whether the topic or the broker sets a key.
func (r resolver) isSet(name string) bool {
	key, _ := Lookup(name)
	return r.entry(key).Source != configdef.SourceDefault
}

func (r resolver) duration(name string) time.Duration {
	return r.value(name).Milliseconds()
}

func (r resolver) producerExpiry() time.Duration {
	value, _ := r.broker.Lookup("producer.id.expiration.ms")
	return value.Milliseconds()
}

func (r resolver) verifyTransactions() bool {
	value, _ := r.broker.Lookup("transaction.partition.verification.enable")
	return value.Bool()
}

func (r resolver) defaultReplicationFactor() int32 {
	value, _ := r.broker.Lookup("default.replication.factor")
	return int32(value.Int64())
}

// compression is the codec that a valid compression.type names.
func compression(name string) batch.Compression {
	codec, err := batch.ParseCompression(name)
	if err != nil {
		return batch.KeepCompression
	}
	return codec
}
