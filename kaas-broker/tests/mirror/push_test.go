package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/push"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

var kafkaVersions = []string{harness.Java43, harness.Java37}

// wayBack is a Kafka whose applications have moved to kaas.
type wayBack struct {
	t           *testing.T
	kafka, kaas *site
	history     *history
	// properties is the file for --target-config.
	properties string
}

// moveIn fills a Kafka, and migrates it to a new kaas.
func moveIn(t *testing.T, kafka *site) *wayBack {
	options := sourceOptions()
	options.Decodes = append(options.Decodes, "timestamp-lookup")
	kaas, _ := startKaas(t, options)
	w := &wayBack{t, kafka, kaas, newHistory(t), mirrorcli.Properties(t, "bootstrap.servers="+kafka.address)}
	w.history.create(kafka, plainTopic, tableTopic, transactionalTopic)
	w.history.write(kafka, 5)
	kafka.commit("idle", plainTopic, 3)
	mirror := mirrorcli.Create(t, kafka.address, kaas.address)
	mirror.Run("promote", "--all")
	mirror.Run("delete")
	w.history.create(kaas, freshTopic, movedTopic)
	return w
}

func (w *wayBack) push(flags ...string) harness.Command {
	return harness.Command{
		Program: harness.Binary(w.t), Timeout: 5 * time.Minute,
		Arguments: append([]string{"mirror", "push", "-b", w.kaas.address, "--target-config", w.properties, "--timeout", "2m"}, flags...),
	}
}

// finish runs the last push, and returns the topics that it says have new offsets.
func (w *wayBack) finish(newOffsets ...string) (named []string) {
	w.t.Helper()
	var report push.Report
	must.Succeed(w.t, json.Unmarshal([]byte(w.push("-o", "json", "--new-offsets", strings.Join(newOffsets, "|")).Run(w.t)), &report))
	if !report.Complete {
		w.t.Fatalf("the copy is not complete: %+v", report)
	}
	for _, topic := range report.Topics {
		if topic.NewOffsets {
			named = append(named, topic.Name)
		}
	}
	return named
}

// check compares Kafka with all that was ever committed.
func (w *wayBack) check(named []string) {
	w.t.Helper()
	var read []entry
	for _, topic := range w.history.topics {
		for _, records := range w.kafka.records(topic) {
			for _, r := range records {
				read = append(read, entry{r.Offset, string(r.Value)})
			}
		}
		if got, want := w.kafka.ends(topic), w.kaas.ends(topic); !slices.Contains(named, topic) && !slices.Equal(got, want) {
			w.t.Errorf("%s ends at %v, and on kaas at %v", topic, got, want)
		}
	}
	w.history.check("franz-go", read, named)
	w.history.checkGroups(w.kafka)
	if got := w.kafka.committed("idle", plainTopic); got != 3 {
		w.t.Errorf("an idle group is at offset %d, want 3", got)
	}
}

func TestPushToKafka4(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	w := moveIn(t, startKafka(t, harness.Java43, nil))
	w.history.write(w.kaas, 20)
	w.history.commitGroups(w.kaas)
	named := w.finish(movedTopic)
	if !slices.Equal(named, []string{movedTopic}) {
		t.Errorf("%v have new offsets", named)
	}
	w.check(named)
}

// A push to itself would repeat the records that arrive meanwhile, and report a complete copy.
func TestPushToAnotherListener(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	options, other := sourceOptions(), harness.FreeAddress(t)
	options.Listeners = []string{"OTHER://" + other}
	options.Overrides["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT"
	kaas, _ := startKaas(t, options)
	w := &wayBack{t: t, kaas: kaas, history: newHistory(t), properties: mirrorcli.Properties(t, "bootstrap.servers="+other)}
	w.history.create(kaas, plainTopic)
	if result := w.push().Try(t); result.Status != 1 || !strings.Contains(result.Errors, "name the same cluster") {
		t.Errorf("exit code %d:\n%s%s", result.Status, result.Output, result.Errors)
	}
}

// startKafkaCluster runs three brokers. The first is also the controller, so it must stay.
func startKafkaCluster(t *testing.T, version string, settings map[string]string) (_ *site, brokers []*harness.Broker) {
	harness.NeedKaas(t)
	harness.ShellTools(t, version)
	var addresses []string
	for node := range 3 {
		options := sourceOptions()
		options.KafkaVersion, options.Address = version, brokerAddress(t)
		addresses = append(addresses, options.Address)
		maps.Copy(options.Overrides, map[string]string{
			"node.id": fmt.Sprint(node), "controller.quorum.voters": "0@" + launch.Shift(addresses[0], launch.ControllerOffset),
			"default.replication.factor": "3", "min.insync.replicas": "2", "offsets.topic.replication.factor": "3",
			"transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2",
			"broker.session.timeout.ms": "6000", "broker.heartbeat.interval.ms": "1000", "log.flush.interval.messages": "1000000",
			"log.cleaner.dedupe.buffer.size": "8000000",
		})
		maps.Copy(options.Overrides, settings)
		if node > 0 {
			options.Overrides["process.roles"], options.Overrides["listeners"] = "broker", "PLAINTEXT://"+options.Address
		}
		brokers = append(brokers, harness.StartApache(t, options))
	}
	return connect(t, strings.Join(addresses, ",")), brokers
}

var refusedTopic = regexp.MustCompile(`(?m)^kaas mirror: ([a-z]+): partition \d+: .*--new-offsets`)

// movable returns the topics for --new-offsets. A marker that arrives late can move offsets, and
// the command must then name the topic.
func (w *wayBack) movable() []string {
	topics := []string{movedTopic}
	for _, match := range refusedTopic.FindAllStringSubmatch(w.push("--dry-run", "--new-offsets", movedTopic).Try(w.t).Errors, -1) {
		topics = append(topics, match[1])
	}
	w.t.Logf("%v need --new-offsets", topics)
	return topics
}

func TestPushThroughKills(t *testing.T) {
	testtier.Nightly(t)
	for _, version := range kafkaVersions {
		t.Run(version, func(t *testing.T) {
			kafka, brokers := startKafkaCluster(t, version, nil)
			w, random := moveIn(t, kafka), rand.New(rand.NewPCG(harness.Seed(t), 0))
			w.history.write(w.kaas, 20)
			for round := range harness.Rounds(4, 20) {
				command := harness.Launch(t, w.push("--follow", "--new-offsets", movedTopic), nil)
				stop := w.history.keepWriting(w.kaas)
				w.awaitProgress(command)
				if victim := 1 + round/2%2; round%2 == 0 {
					w.awaitLeadership(victim)
					brokers[victim].Kill(t)
					w.awaitProgress(command)
					brokers[victim].Resume(t)
				}
				time.Sleep(time.Duration(random.IntN(500)) * time.Millisecond)
				stop()
				command.Kill()
				w.history.write(w.kaas, 10)
			}
			w.history.commitGroups(w.kaas)
			named := w.finish(w.movable()...)
			if slices.Contains(named, plainTopic) {
				t.Error("a topic without holes has new offsets")
			}
			w.check(named)
			w.history.check("librdkafka", w.history.readWithKcat(kafka), named)
			w.history.check("Java", w.history.readWithJava(kafka, version), named)
		})
	}
}

// awaitProgress waits until Kafka has all of the plain topic that kaas has now.
func (w *wayBack) awaitProgress(command *harness.Process) {
	w.t.Helper()
	if command.Left() {
		w.t.Fatalf("the command has ended: %s", command.Errors())
	}
	time.Sleep(time.Second) // for new records
	w.kafka.catchUp(w.kaas, plainTopic)
}

// awaitLeadership waits until a broker leads a partition of each topic, and all replicas are in
// sync.
func (w *wayBack) awaitLeadership(node int) {
	w.t.Helper()
	harness.Eventually(w.t, mirrorcli.Timeout, func() error {
		_, _ = w.kafka.admin.ElectLeaders(w.t.Context(), kadm.ElectPreferredReplica, nil)
		topics, err := w.kafka.admin.ListTopics(w.t.Context(), w.history.topics...)
		for name, topic := range topics {
			partitions := topic.Partitions.Sorted()
			if !slices.ContainsFunc(partitions, func(p kadm.PartitionDetail) bool { return p.Leader == int32(node) }) ||
				slices.ContainsFunc(partitions, func(p kadm.PartitionDetail) bool { return len(p.ISR) < 3 }) {
				err = errors.Join(err, fmt.Errorf("%s has %+v", name, partitions))
			}
		}
		return err
	})
}

// The user of the command first lacks the ACL for markers. Then two commands run at once.
func TestPushWithACLsAndARival(t *testing.T) {
	testtier.Nightly(t)
	for _, version := range kafkaVersions {
		t.Run(version, func(t *testing.T) {
			kafka, sasl := startSecuredKafka(t, version)
			w := moveIn(t, kafka)
			w.history.write(w.kaas, 100)
			w.history.commitGroups(w.kaas)
			w.properties = sasl("wrong")
			w.wantRefusal("SASL_AUTHENTICATION_FAILED")
			w.properties = sasl("secret")
			w.wantRefusal("Write on the transactional id")
			kafka.allow("all transactional-id kaas-mirror-push", "describe topic *", "describe group *")
			w.wantRefusal("plain: the user on the target needs Read and Write on the topic")
			kafka.allow("all topic *")
			w.wantRefusal("the user on the target needs Read on the group")
			kafka.allow("read group *")
			w.wantRefusal("the target refuses the marker that would take its place: give its user Alter on the cluster")
			if kafka.allow("alter cluster"); version == harness.Java37 {
				w.wantRefusal("before Kafka 3.8, ClusterAction")
				kafka.allow("cluster-action cluster")
			}

			first := harness.Launch(t, w.push("--follow", "--new-offsets", movedTopic), nil)
			stop := w.history.keepWriting(w.kaas)
			w.awaitProgress(first)
			second := harness.Launch(t, w.push("--follow", "--new-offsets", movedTopic), nil)
			first.Wait(t, mirrorcli.Timeout)
			wantText(t, first.Errors(), "another kaas mirror push has taken over")
			w.awaitProgress(second)
			stop()
			second.Terminate(t, mirrorcli.Timeout)
			second.Succeeded(t)
			w.checkOddities(version)
		})
	}
}

// checkOddities finishes the copy with what only one version of Kafka accepts.
func (w *wayBack) checkOddities(version string) {
	w.kaas.createTopic("odd", 1, "message.downconversion.enable=false", "segment.bytes=100000", "compression.zstd.level=5",
		"message.timestamp.after.max.ms=172800000")
	future := &kgo.Record{Topic: "odd", Value: []byte("tomorrow"), Timestamp: time.Now().Add(24 * time.Hour)}
	must.Succeed(w.t, w.kaas.client.ProduceSync(w.t.Context(), future).FirstErr())
	w.kaas.kaas("groups", "reset-offsets", "workers", "--share", "-t", plainTopic, "--to", "2")
	named := w.movable()
	result := w.push("--new-offsets", strings.Join(named, "|")).Try(w.t)
	if result.Status != 0 {
		w.t.Fatal(result.Output, result.Errors)
	}
	w.check(named)
	w.kafka.wantLog("odd", "0:tomorrow")
	if version == harness.Java37 {
		wantText(w.t, result.Errors, "compression.zstd.level=5 is not copied")
		wantText(w.t, result.Errors, "share group workers is not copied")
		wantText(w.t, result.Output, "segment.bytes=100000")
		return
	}
	wantText(w.t, result.Errors, "message.downconversion.enable=false is not copied")
	wantText(w.t, result.Errors, "segment.bytes=100000 is not copied")
	described, err := w.kafka.admin.DescribeShareGroupOffsets(w.t.Context(), "workers")
	if must.Succeed(w.t, err); described["workers"].Offsets[plainTopic][0].StartOffset != 2 {
		w.t.Errorf("the share group has %+v, want start offset 2", described)
	}
}

// wantRefusal expects an error, and no new topic or record on Kafka.
func (w *wayBack) wantRefusal(text string) {
	w.t.Helper()
	ends := func() string {
		listed, err := w.kafka.admin.ListEndOffsets(w.t.Context())
		must.Succeed(w.t, err)
		return fmt.Sprint(listed.Offsets().Sorted())
	}
	before, result := ends(), w.push().Try(w.t)
	if wantText(w.t, result.Errors, text); result.Status != 1 || ends() != before {
		w.t.Fatalf("the command ended with %d, and Kafka went from %s to %s", result.Status, before, ends())
	}
}

// startSecuredKafka has a second listener for the user "push". properties writes that user's file.
func startSecuredKafka(t *testing.T, version string) (_ *site, properties func(password string) string) {
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	harness.NeedKaas(t)
	harness.ShellTools(t, version)
	options, sasl := sourceOptions(), harness.FreeAddress(t)
	options.KafkaVersion, options.Address = version, brokerAddress(t)
	listeners := "PLAINTEXT://" + options.Address + ",SASL_PLAINTEXT://" + sasl
	maps.Copy(options.Overrides, map[string]string{
		"listeners": listeners + ",CONTROLLER://" + launch.Shift(options.Address, launch.ControllerOffset), "advertised.listeners": listeners,
		"sasl.enabled.mechanisms": "PLAIN", "listener.name.sasl_plaintext.plain.sasl.jaas.config": module + `user_push="secret";`,
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
		"log.flush.interval.messages": "1000000",
	})
	return connect(t, harness.StartApache(t, options).Bootstrap()), func(password string) string {
		return mirrorcli.Properties(t, "bootstrap.servers="+sasl, "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN",
			"sasl.jaas.config="+module+`username="push" password="`+password+`";`)
	}
}

func (s *site) kaas(arguments ...string) {
	s.t.Helper()
	harness.Command{Program: harness.Binary(s.t), Arguments: append(arguments, "-b", s.address)}.Run(s.t)
}

func (s *site) allow(rules ...string) {
	s.t.Helper()
	for _, rule := range rules {
		s.kaas("acls", "create", "push", "--allow", rule)
	}
	time.Sleep(time.Second) // Kafka applies an ACL after it has answered
}

// brokerAddress reserves an address whose controller port is free too.
func brokerAddress(t *testing.T) string {
	address, reservation, err := launch.Reserve(launch.FirstBrokerPort)
	must.Succeed(t, err)
	t.Cleanup(func() { reservation.Close() })
	return address
}
