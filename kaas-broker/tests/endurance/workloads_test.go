package endurance

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// workload creates things, uses them, and deletes them or leaves them to expire.
type workload struct {
	name  string
	pause time.Duration // the mean between two runs
	run   func(*job)
}

func workloads() []workload {
	return []workload{
		{"producer", 200 * time.Millisecond, func(j *job) { j.produce(20) }},
		{"transaction", time.Second, transaction},
		{"group", time.Second, consumerGroup},
		{"offsets", time.Second, func(j *job) { j.commitOffset(inputTopic) }},
		{"share", 20 * time.Second, shareGroup},
		{"streams", 10 * time.Second, streamsGroup},
		{"user", 20 * time.Second, user},
		{"settings", 30 * time.Second, dynamicSettings},
		{"topic", 20 * time.Second, movedTopic},
		{"undeleted", 30 * time.Second, undeletedTopic},
		{"tiered", 20 * time.Second, tieredTopic},
		{"snapshot", 30 * time.Second, snapshotAndClone},
		{"mirror", 30 * time.Second, mirror},
	}
}

const alreadyExists = "exists"

// setUp creates what stays for the whole test.
func setUp(j *job) {
	j.createTopic(ledgerTopic)
	j.produce(partitions)
	j.createTopic(inputTopic, "kaas.volumes=bulk")
	j.verify(inputTopic, j.fill(inputTopic))
}

// user authenticates with a new password, ACL and quota.
func user(j *job) {
	j.admin("create the user", nil, func(ctx context.Context, admin *kadm.Client) error {
		altered, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: j.name, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: j.name}})
		return cmp.Or(err, altered.Error())
	})
	acl := kadm.NewACLs().Allow("User:" + j.name).AllowHosts("*").Topics(inputTopic).Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral)
	j.admin("create the ACL", nil, func(ctx context.Context, admin *kadm.Client) error {
		created, err := admin.CreateACLs(ctx, acl)
		if err != nil {
			return err
		}
		return created[0].Err
	})
	j.kaas("quotas", "set", "--user", j.name, "consumer_byte_rate=1000000")
	j.withClient("consume", func(ctx context.Context, client *kgo.Client) error { return client.PollFetches(ctx).Err() },
		kgo.SeedBrokers(j.sasl), kgo.SASL(scram.Auth{User: j.name, Pass: j.name}.AsSha256Mechanism()), kgo.ConsumeTopics(inputTopic))
	j.kaasUnless("no quota", "quotas", "delete", "--user", j.name)
	j.admin("delete the ACL", nil, func(ctx context.Context, admin *kadm.Client) error {
		deleted, err := admin.DeleteACLs(ctx, acl)
		if err != nil {
			return err
		}
		return deleted[0].Err
	})
	j.admin("delete the user", kerr.ResourceNotFound, func(ctx context.Context, admin *kadm.Client) error {
		altered, err := admin.AlterUserSCRAMs(ctx, []kadm.DeleteSCRAM{{User: j.name, Mechanism: kadm.ScramSha256}}, nil)
		return cmp.Or(err, altered.Error())
	})
}

func dynamicSettings(j *job) {
	for _, op := range []kadm.IncrementalOp{kadm.SetConfig, kadm.DeleteConfig} {
		j.admin("alter settings", nil, func(ctx context.Context, admin *kadm.Client) error {
			ofBrokers, err := admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Op: op, Name: "message.max.bytes", Value: new("2000000")}})
			if err != nil {
				return err
			}
			ofTopic, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: op, Name: "max.message.bytes", Value: new("3000000")}}, ledgerTopic)
			if err != nil {
				return err
			}
			return errors.Join(ofBrokers[0].Err, ofTopic[0].Err)
		})
	}
}

// movedTopic is compacted, moves to another volume, and grows.
func movedTopic(j *job) {
	j.createTopic(j.name, "cleanup.policy=compact", "segment.bytes=2048")
	j.fill(j.name)
	records := j.fill(j.name)
	j.commitOffset(j.name)
	j.kaas("volumes", "move", j.name, "bulk")
	j.admin("add a partition", kerr.InvalidPartitions, func(ctx context.Context, admin *kadm.Client) error {
		grown, err := admin.UpdatePartitions(ctx, partitions+1, j.name)
		return cmp.Or(err, grown.Error())
	})
	j.verify(j.name, records)
	j.deleteTopic(j.name)
}

func undeletedTopic(j *job) {
	j.createTopic(j.name)
	records, deleted, expired := j.fill(j.name), time.Now(), false
	j.deleteTopic(j.name)
	j.step("undelete", func(ctx context.Context) error {
		err := j.tryKaas(ctx, alreadyExists, "topics", "restore", j.name)
		if expired = err != nil && time.Since(deleted) > expiry; expired {
			return nil
		}
		return err
	})
	if !expired {
		j.verify(j.name, records)
	}
	j.deleteTopic(j.name)
}

// tieredTopic is read from the remote store, and deleted during further uploads.
func tieredTopic(j *job) {
	j.createTopic(j.name, "remote.storage.enable=true", "segment.bytes=2048", "local.retention.ms=1000")
	records := j.fill(j.name)
	j.admin("wait for local retention", nil, func(ctx context.Context, admin *kadm.Client) error {
		starts, err := admin.ListLocalLogStartOffsets(ctx, j.name)
		if err == nil && max(starts[j.name][0].Offset, starts[j.name][1].Offset) <= 0 {
			return errors.New("all records are still on the volume")
		}
		return err
	})
	j.verify(j.name, append(records, j.fill(j.name)...))
	j.deleteTopic(j.name)
}

// snapshotAndClone deletes every second snapshot, and lets the others expire.
func snapshotAndClone(j *job) {
	j.createTopic(j.name)
	records, clone := j.fill(j.name), j.name+"-clone"
	if j.round%2 == 0 {
		j.kaas("snapshots", "create", j.name, "--replace")
		j.kaasUnless(alreadyExists, "topics", "clone", j.name, clone, "--snapshot", j.name)
		j.kaas("snapshots", "delete", j.name, "--if-exists")
	} else {
		j.kaas("snapshots", "create", j.name, "--replace", "--keep", expiry.String())
		j.kaasUnless(alreadyExists, "topics", "clone", j.name, clone)
	}
	j.deleteTopic(j.name)
	j.verify(clone, records)
	j.deleteTopic(clone)
}

// mirror copies a topic and a group from the source, and promotes them.
func mirror(j *job) {
	properties := filepath.Join(j.t.TempDir(), "source.properties")
	j.err = os.WriteFile(properties, []byte("bootstrap.servers="+j.source), 0o600)
	j.address = j.source
	j.createTopic(j.name)
	records := j.fill(j.name)
	j.commitOffset(j.name)

	j.address = j.bootstrap
	j.kaas("mirror", "create", j.name, "--source-config", properties, "--topics", j.name, "--groups", j.name)
	j.verify(j.name, records)
	j.kaas("mirror", "promote", j.name, "--all")
	j.verify(j.name, append(records, j.fill(j.name)...))
	j.kaasUnless("no mirror", "mirror", "delete", j.name)
	j.deleteTopic(j.name)

	j.address = j.source
	j.deleteTopic(j.name)
}
