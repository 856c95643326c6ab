package push_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestSettings(t *testing.T) {
	play(t, setup{targetSettings: []string{"log.retention.ms=3600000", "log.message.timestamp.type=LogAppendTime"}}, func(w *world) {
		w.kaas.do(
			"topics create fresh -c compression.type=lz4 -c flush.messages=5 -c min.insync.replicas=2 -c kaas.record.validation=all",
			"topics create longer --partitions 3 -c retention.ms=-1 -c cleanup.policy=compact",
			"topics create shorter -c retention.ms=60000",
		)
		w.kafka.do("topics create longer shorter --partitions 2 -c message.timestamp.type=CreateTime")
		if r := w.report("--dry-run"); r.Written || !r.Topics[0].Created || r.Topics[1].AddedPartitions != 1 || r.Topics[1].Settings["retention.ms"] != "-1" {
			w.t.Errorf("the dry run reports %+v", r)
		}
		w.push("", 0, "longer 3 0 0 0 same 1 new partition, cleanup.policy=compact, retention.ms=-1",
			"shorter: retention.ms stays 3600000", "shorter has 2 partitions on the target and 1 on kaas")
		w.kafka.expect("config -t fresh", 0, "compression.type topic lz4", "retention.ms topic 604800000", "message.timestamp.type topic CreateTime",
			"!flush.messages topic", "!min.insync.replicas topic", "!kaas.record.validation topic")
		w.kafka.expect("config -t longer", 0, "retention.ms topic -1", "cleanup.policy topic compact")
		w.kafka.expect("config -t shorter", 0, "!retention.ms topic")
		if got := len(w.kafka.ends("longer")); got != 3 {
			w.t.Errorf("longer has %d partitions", got)
		}
	})
}

func TestLogAppendTime(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create stamped -c message.timestamp.type=LogAppendTime -c message.timestamp.before.max.ms=1000")
		w.kaas.send(&kgo.Record{Topic: "stamped", Value: []byte("a"), Timestamp: time.Unix(1, 0)})
		w.refused("", "the target would replace its timestamps", "message.timestamp.type=CreateTime")
		w.push("--dry-run", 1, "stamped 1 0 0 - stopped")
		w.kafka.do("config set -t stamped message.timestamp.type=CreateTime")
		w.push("--timeout 5s", 1, "which the target refuses", "raise the topic's message.timestamp.before.max.ms")
		w.kafka.do("config unset -t stamped message.timestamp.before.max.ms")
		w.push("", 0, "set message.timestamp.type=LogAppendTime on the target after the last push", "set message.timestamp.before.max.ms=1000")
		w.wantSame("stamped")
	})
}

func TestAfterAMigration(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kafka.do("topics create orders")
		w.kafka.write("orders", "old")
		w.kafka.transact("orders")
		w.kafka.commit("billing", "orders", 1)
		w.kaas.do("mirror create old --source-config " + w.kafka.properties("", ""))
		time.Sleep(10 * time.Second)
		w.refused("", "orders: it still follows the mirror old")
		w.kaas.do("mirror promote old --all")
		w.kaas.write("orders", "new")
		w.kaas.commit("billing", "orders", 11)
		w.push("", 0, "copied 1 record and the offsets of 1 group", "run kaas mirror delete old")
		w.wantSame("orders")
		w.kafka.wantCommitted("billing", "orders", 11)

		// The mirror cannot tell pushed records from those of a forgotten producer.
		time.Sleep(time.Minute)
		w.kaas.expect("mirror check old", 1, "unless kaas mirror push wrote them")
		w.kaas.expect("mirror describe old", 0, "unless kaas mirror push wrote them")
		w.kaas.do("mirror delete old")
		w.kaas.write("orders", "newer")
		w.push("", 0, "copied 1 record")
		w.kaas.expect("status", 0, "!left records behind")
	})
}

func TestSelection(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders __private __share_group_state deleted")
		w.kaas.write("orders", "a")
		w.kaas.do("topics clone orders copy", "topics delete deleted")
		w.kafka.do("topics create deleted")
		w.kafka.write("deleted", "stays")
		w.refused("--topics typo", "no topic is selected")
		w.push("", 0, "__private is not copied", "!__share", "!deleted", "copy gets unlimited retention")
		w.wantSame("copy")
		w.kafka.wantLog("deleted", "0:stays")
		w.push("--exclude-topics=", 0, "__private 1 0", "!__share", "!__consumer_offsets")
	})
}

func TestFollow(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders doomed replaced")
		w.kaas.write("doomed", "a")
		w.kaas.write("replaced", "a")
		result := w.pushBeside(time.Minute, "--follow")
		time.Sleep(20 * time.Second)
		w.kaas.write("orders", "a")
		time.Sleep(500 * time.Millisecond)
		if end := w.kafka.ends("orders")[0].Offset; end != 1 {
			w.t.Errorf("after half a second, the target ends at %d", end)
		}
		w.kaas.do("topics create later replaced2", "topics alter orders --partitions 2", "config set -t orders retention.ms=-1",
			"topics delete doomed replaced", "topics create replaced")
		w.kaas.client.PurgeTopicsFromClient("orders", "replaced")
		w.kaas.write("later", "b")
		w.kaas.write("replaced", "x", "y")
		w.kaas.send(&kgo.Record{Topic: "orders", Partition: 1, Value: []byte("c")})
		w.kaas.commit("billing", "later", 1)
		expect(w.t, <-result, 1, "doomed was deleted on kaas", "replaced-0 has stopped: the logs have diverged")
		w.wantSame("orders")
		w.wantSame("later")
		w.kafka.wantLog("doomed", "0:a")
		w.kafka.wantLog("replaced", "0:a")
		w.kafka.wantCommitted("billing", "later", 1)
		w.kafka.expect("config -t orders", 0, "retention.ms topic -1")
	})
}

func TestTheCommandEndsOnlyWhenKaasIsQuiet(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		result := w.pushBeside(5*time.Minute, "")
		for _, change := range []func(){
			func() { w.kaas.write("orders", "a") },
			func() { w.kaas.commit("billing", "orders", 1) },
			func() { w.kaas.do("topics create later") },
			func() { w.kaas.write("later", "b") },
		} {
			time.Sleep(9 * time.Second)
			change()
		}
		expect(w.t, <-result, 0, "waiting until kaas has been quiet for 10s", "copied 2 records and the offsets of 1 group")
		w.kaas.write("orders", "b")
		expect(w.t, w.pushFor(5*time.Second, ""), 1, "interrupted; the command can be repeated")
	})
}

func TestWrongClusters(t *testing.T) {
	play(t, setup{secured: true}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.expect("mirror push", 2, "--target-config is missing")
		w.kaas.expect("mirror push --target-config "+w.kaas.properties("admin", password), 1, "name the same cluster")
		w.kaas.expect("mirror push --target-config "+w.kafka.properties("admin", "wrong"), 1, "SASL_AUTHENTICATION_FAILED", "--target-config")
		w.push("--follow --dry-run", 2, "exclude each other")
		w.push("--new-offsets a,b", 2, "separate names with |")
	})
}

// A team's user has ACLs only for its prefix. Each missing one is named before anything is written.
func TestACLs(t *testing.T) {
	play(t, setup{secured: true}, func(w *world) {
		w.kaas.do("topics create shop.orders shop.fresh --partitions 2 -c retention.ms=-1", "topics create hidden")
		w.kafka.do("topics create shop.orders")
		w.kaas.write("shop.orders", "first")
		w.kaas.transact("shop.orders")
		w.kaas.commit("shop.billing", "shop.orders", 7)
		w.kaas.commit("hidden", "shop.orders", 7)
		w.kaas.user, w.kafka.user = "ada", "ada"
		const flags = "--transactional-id shop.push"
		for _, step := range []struct {
			missing string
			site    *site
			grant   string
		}{
			{"Write on the transactional id shop.push", w.kafka, "describe~transactional-id~shop.*"},
			{"no topic is selected", w.kaas, "describe~topic~shop.*"},
			{"the user on kaas needs Read on the topic", w.kaas, "read~topic~shop.*"},
			{"the user on kaas needs DescribeConfigs on the topic", w.kaas, "describe-configs~topic~shop.* --allow describe~group~shop.*"},
			{"the user on the target needs Read and Write on the topic", w.kafka, "read~topic~shop.*"},
			{"shop.orders: the user on the target needs Read and Write on the topic", w.kafka, "write~topic~shop.*"},
			{"shop.orders: the user on the target needs DescribeConfigs", w.kafka, "describe-configs~topic~shop.*"},
			{"shop.fresh: the user on the target needs Create", w.kafka, "create~topic~shop.*"},
			{"needs AlterConfigs on the topic, to set retention.ms", w.kafka, "alter-configs~topic~shop.*"},
			{"needs Alter on the topic, to add partitions", w.kafka, "alter~topic~shop.*"},
			{"group shop.billing: the user on the target needs Read on the group", w.kafka, "describe~group~shop.*"},
			{"group shop.billing: the user on the target needs Read on the group", w.kafka, "read~group~shop.*"},
			{"offset 3 has no record, and the target refuses the marker", w.kafka, "alter~cluster"},
			{"Write on the transactional id shop.push", w.kafka, "write~transactional-id~shop.*"},
		} {
			w.refused(flags+" --dry-run", step.missing)
			w.refused(flags, step.missing)
			step.site.do("acls create ada --allow " + step.grant)
		}
		w.push(flags, 0, "topics and groups that its ACLs hide are not copied", "!hidden")
		w.wantSame("shop.orders")
		w.kafka.wantCommitted("shop.billing", "shop.orders", 7)

		// The ACL for markers is revoked during a copy.
		result := w.pushBeside(30*time.Second, flags+" --follow")
		time.Sleep(10 * time.Second)
		w.kafka.do("acls delete ada --allow alter~cluster")
		w.kaas.transact("shop.orders")
		expect(w.t, <-result, 1, "Alter on the cluster", "--new-offsets")
		w.push(flags+" --new-offsets shop.orders", 0)
		w.compare("shop.orders", false)
	})
}

func TestAnApplicationsTransactionalIDIsNotTaken(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kafka.do("topics create other")
		end := w.kafka.begin("other", "a")
		w.refused("--transactional-id app-other", "an application on the target uses the transactional id")
		end(kgo.TryCommit)
	})
}
