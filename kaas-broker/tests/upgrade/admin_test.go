package upgrade

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"hash"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const (
	user     = "ada"
	password = "only for this test"
)

// administer is the part of the workload that the first release cannot do.
func (w *workload) administer(dir string) {
	for mechanism, digest := range map[int8]func() hash.Hash{1: sha256.New, 2: sha512.New} {
		const iterations = 4096
		salt := []byte("salt of the fixture")
		salted, err := pbkdf2.Key(digest, password, salt, iterations, digest().Size())
		must.Succeed(w.t, err)
		w.do(&kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			{Name: user, Mechanism: mechanism, Iterations: iterations, Salt: salt, SaltedPassword: salted},
		}})
	}
	acl := func(permission kmsg.ACLPermissionType, operation kmsg.ACLOperation, pattern kmsg.ACLResourcePatternType, topic string) kmsg.CreateACLsRequestCreation {
		return kmsg.CreateACLsRequestCreation{
			Principal: "User:" + user, Host: "*", PermissionType: permission, Operation: operation,
			ResourceType: kmsg.ACLResourceTypeTopic, ResourcePatternType: pattern, ResourceName: topic,
		}
	}
	w.do(&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{
		acl(kmsg.ACLPermissionTypeAllow, kmsg.ACLOperationRead, kmsg.ACLResourcePatternTypePrefixed, "p"),
		acl(kmsg.ACLPermissionTypeDeny, kmsg.ACLOperationAll, kmsg.ACLResourcePatternTypeLiteral, payments.topic),
	}})
	w.do(&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: new(user)}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1 << 20}},
	}, {
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id"}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "consumer_byte_rate", Value: 1 << 30}},
	}}})
	w.setConfig(kmsg.ConfigResourceTypeBroker, "", "message.max.bytes", "2000000")
	w.setConfig(kmsg.ConfigResourceTypeBroker, "2", "max.connections", "5000")

	w.createTopic("archive", 1, map[string]string{"kaas.volumes": "bulk"})
	w.produce(w.batch(partition{"archive", 0}, nil, "stored=on the second volume"))
	w.moveToOtherVolume(payments, dir) // with its open transaction
}

func (c *client) moveToOtherVolume(p partition, dir string) {
	target := bulkVolume
	if slices.Contains(c.logDirs(nil), fmt.Sprintf("%s on %s", p, bulkVolume)) {
		target = dataVolume
	}
	c.do(&kmsg.AlterReplicaLogDirsRequest{Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{
		Dir: filepath.Join(dir, target), Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: p.topic, Partitions: []int32{p.index}}},
	}}})
	harness.Eventually(c.t, timeout, func() error {
		if found := c.logDirs(nil); !slices.Contains(found, fmt.Sprintf("%s on %s", p, target)) {
			return fmt.Errorf("%s has not moved to %s: %q", p, target, found)
		}
		return nil
	})
}

// checkAccess uses the stored passwords and ACLs at a SASL listener.
func checkAccess(t *testing.T, address string) {
	t.Helper()
	credentials := scram.Auth{User: user, Pass: password}
	for _, mechanism := range []sasl.Mechanism{credentials.AsSha256Mechanism(), credentials.AsSha512Mechanism()} {
		c := connect(t, address, kgo.SASL(mechanism))
		if len(c.committed(prices)) == 0 {
			t.Errorf("%s: %s reads nothing from %s", mechanism.Name(), user, prices)
		}
		for _, denied := range []string{payments.topic, orders.topic} {
			_, err := c.send(&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &denied}}})
			if !errors.Is(err, kerr.TopicAuthorizationFailed) {
				t.Errorf("%s: %s describes %s: %v", mechanism.Name(), user, denied, err)
			}
		}
	}
}

func (c *client) users(observation) (found lines) {
	for _, u := range ask[*kmsg.DescribeUserSCRAMCredentialsResponse](c, &kmsg.DescribeUserSCRAMCredentialsRequest{}).Results {
		for _, credential := range u.CredentialInfos {
			found.addf("%s: mechanism %d, %d iterations", u.User, credential.Mechanism, credential.Iterations)
		}
	}
	return found.sorted()
}

func (c *client) acls(observation) (found lines) {
	response := ask[*kmsg.DescribeACLsResponse](c, &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	for _, r := range response.Resources {
		for _, acl := range r.ACLs {
			found.addf("%s %s from %s: %s on %s %s %s",
				acl.PermissionType, acl.Principal, acl.Host, acl.Operation, r.ResourcePatternType, r.ResourceType, r.ResourceName)
		}
	}
	return found.sorted()
}

func (c *client) quotas(observation) (found lines) {
	for _, entry := range ask[*kmsg.DescribeClientQuotasResponse](c, &kmsg.DescribeClientQuotasRequest{}).Entries {
		var entity lines
		for _, part := range entry.Entity {
			entity.addf("%s=%s", part.Type, text(part.Name))
		}
		for _, value := range entry.Values {
			found.addf("%v: %s=%.0f", entity.sorted(), value.Key, value.Value)
		}
	}
	return found.sorted()
}

func (c *client) brokerConfigs(observation) lines {
	found := c.configs(kmsg.ConfigResourceTypeBroker, "", kmsg.ConfigSourceDynamicDefaultBrokerConfig)
	for i := range peerAddresses {
		found = append(found, c.configs(kmsg.ConfigResourceTypeBroker, strconv.Itoa(i+1), kmsg.ConfigSourceDynamicBrokerConfig)...)
	}
	return found
}

func (c *client) logDirs(observation) (found lines) {
	for _, dir := range ask[*kmsg.DescribeLogDirsResponse](c, &kmsg.DescribeLogDirsRequest{}).Dirs {
		for _, topic := range dir.Topics {
			for _, p := range topic.Partitions {
				if !p.IsFuture {
					found.addf("%s on %s", partition{topic.Topic, p.Partition}, filepath.Base(dir.Dir))
				}
			}
		}
	}
	return found.sorted()
}
