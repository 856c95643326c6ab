package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	inventoryPartitions = 1
	// inventoryStep is how many items one request creates.
	inventoryStep = 100
	// linesPerTopic is how many lines the console's input has for each topic of the inventory.
	linesPerTopic = 100
)

// inventory is a broker or a cluster with a number of items. Each item is a name, which a topic with a
// record, a group with its offset, a transactional id, a user, two ACLs and a quota share.
type inventory struct {
	cluster

	server      *server // the first broker
	mirror      *server // nil outside of the stage mirrored
	node        int32   // the id of the first broker
	stage       *growthStage
	client      *kgo.Client
	kaas        string // the program, or empty for Kafka
	saslAddress string // of a single kaas
	names       []string
	ids         map[string][16]byte // of the topics

	serial      int           // the last result of unique
	commandTime time.Duration // CPU time of all commands so far
}

// startInventory starts several brokers only of kaas.
func startInventory(ctx context.Context, by launcher, brokers int, dir string) (*inventory, error) {
	v := &inventory{ids: map[string][16]byte{}}
	addresses, err := freeAddresses(brokers + 1)
	if err != nil {
		return nil, err
	}
	if l, isKaas := by.(kaasLauncher); isKaas {
		if v.kaas, err = filepath.Abs(l.binary); err != nil { // commands run in another folder
			return nil, err
		}
	}
	for i, address := range addresses[:brokers] {
		s := &server{dir: filepath.Join(dir, strconv.Itoa(i+1)), address: address, timeout: startTimeout}
		switch l := withInventorySettings(by).(type) {
		case kaasLauncher:
			if brokers > 1 {
				l.node, l.shared = i+1, filepath.Join(dir, "shared")
			} else {
				v.saslAddress, l.saslAddress = addresses[1], addresses[1]
			}
			s.launcher = l
		default:
			s.launcher = l
		}
		if err := os.MkdirAll(s.dir, 0o750); err != nil {
			return nil, err
		}
		v.brokers = append(v.brokers, s)
	}
	v.server = v.brokers[0]
	v.client, err = kgo.NewClient(kgo.SeedBrokers(v.server.address), kgo.BrokerMaxReadBytes(1<<30), kgo.RequestTimeoutOverhead(wireTimeout))
	if err != nil {
		return nil, err
	}
	if err := v.start(ctx); err != nil {
		return nil, errors.Join(err, v.stop(ctx))
	}
	described, err := v.ask(ctx, metadataOf(v, nil))
	if err != nil {
		return nil, errors.Join(err, v.stop(ctx))
	}
	v.node = described.(*kmsg.MetadataResponse).Brokers[0].NodeID
	return v, nil
}

func withInventorySettings(by launcher) launcher {
	settings := []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"}
	switch l := by.(type) {
	case kaasLauncher:
		l.health = true
		l.overrides = append(settings, "group.initial.rebalance.delay.ms=0", "sasl.enabled.mechanisms=SCRAM-SHA-256")
		return l
	case apacheLauncher:
		l.overrides = slices.Concat(l.overrides, settings, []string{
			"share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
		})
		return l
	}
	return by
}

func (v *inventory) stop(ctx context.Context) error {
	v.client.Close()
	return errors.Join(v.stopMirror(ctx), v.end(ctx, syscall.SIGKILL))
}

// grow adds items until there are count.
func (v *inventory) grow(ctx context.Context, count int) error {
	for len(v.names) < count {
		var added []string
		for i := len(v.names); i < min(count, len(v.names)+inventoryStep); i++ {
			added = append(added, fmt.Sprintf("item-%05d", i))
		}
		if err := v.add(ctx, added); err != nil {
			return err
		}
		v.names = append(v.names, added...)
	}
	if v.kaas == "" || len(v.brokers) > 1 {
		return nil
	}
	return v.writeInputs(ctx)
}

func (v *inventory) add(ctx context.Context, names []string) error {
	created, err := v.ask(ctx, createTopicsOf(v, names))
	if err != nil {
		return err
	}
	for _, topic := range created.(*kmsg.CreateTopicsResponse).Topics {
		v.ids[topic.Topic] = topic.TopicID
	}
	requests := []kmsg.Request{
		findCoordinatorOf(v, names), &kmsg.FindCoordinatorRequest{CoordinatorType: 1, CoordinatorKeys: names},
		createACLsOf(v, names), alterQuotasOf(v, names), createUsersOf(v, names),
	}
	if len(v.brokers) == 1 { // the client does not route this request
		requests = append(requests, produceOf(v, names))
	}
	for _, name := range names {
		requests = append(requests, offsetCommitOf(v, []string{name}), initProducerIDOf(v, []string{name}))
	}
	for _, request := range requests {
		if _, err := v.askUntilLoaded(ctx, request); err != nil {
			return err
		}
	}
	return nil
}

// askUntilLoaded repeats a request while new partitions and coordinators load, or a transaction ends.
func (v *inventory) askUntilLoaded(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, wireTimeout)
	defer cancel()
	for {
		response, err := v.ask(ctx, request)
		passes := kerr.IsRetriable(err) || errors.Is(err, kerr.ConcurrentTransactions)
		if !passes || sleep(ctx, 50*time.Millisecond) != nil {
			return response, err
		}
	}
}

// writeInputs makes the files that commands read, and a topic with the same lines.
func (v *inventory) writeInputs(ctx context.Context) error {
	lines := linesPerTopic * len(v.names)
	value := strings.Repeat("0123456789", 10)
	err := errors.Join(
		os.WriteFile(v.file("lines.txt"), []byte(strings.Repeat(value+"\n", lines)), 0o600),
		os.WriteFile(v.file("lines.json"), []byte(strings.Repeat(`{"key":"k","value":"`+value+`"}`+"\n", lines)), 0o600))
	if err != nil {
		return err
	}
	return v.commands(ctx,
		"topics delete lines sink --if-exists", "topics create lines sink -p 1", "produce -t lines <lines.txt", "export >export.yaml",
		"groups reset-offsets everything --regex -t item-.* --to earliest --yes", "groups describe everything -o json >offsets.json")
}

func (v *inventory) file(name string) string { return filepath.Join(v.server.dir, name) }

// unique returns a number for a name or a value that has not been used.
func (v *inventory) unique() string {
	v.serial++
	return strconv.Itoa(v.serial)
}

func (v *inventory) cpuTime() (time.Duration, error) {
	total := v.commandTime
	for _, s := range append(slices.Clip(v.brokers), v.mirror) {
		if s == nil || !s.running {
			continue
		}
		used, err := exactCPUTime(s.number)
		if err != nil {
			return 0, err
		}
		total += used
	}
	return total, nil
}

// ask sends a request in the newest version that both sides know. It fails if any part of the response
// has an error code, so that no refusal is timed.
func (v *inventory) ask(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	var to kmsg.Requestor = v.client.SeedBrokers()[0]
	// The client finds the right broker, and the versions of AddPartitionsToTxn that are meant for producers.
	if len(v.brokers) > 1 || request.Key() == kmsg.AddPartitionsToTxn.Int16() {
		to = v.client
	}
	response, err := to.Request(ctx, request)
	if err == nil {
		err = firstErrorIn(reflect.ValueOf(response))
	}
	if err != nil {
		return response, fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), err)
	}
	return response, nil
}

func firstErrorIn(value reflect.Value) error {
	switch value.Kind() {
	case reflect.Pointer:
		return firstErrorIn(value.Elem())
	case reflect.Slice:
		for i := 0; i < value.Len() && value.Type().Elem().Kind() == reflect.Struct; i++ {
			if err := firstErrorIn(value.Index(i)); err != nil {
				return err
			}
		}
	case reflect.Struct:
		if code := value.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
			return kerr.ErrorForCode(int16(code.Int()))
		}
		for i := range value.NumField() {
			if err := firstErrorIn(value.Field(i)); err != nil {
				return err
			}
		}
	default:
	}
	return nil
}
