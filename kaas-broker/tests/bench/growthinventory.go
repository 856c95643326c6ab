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
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	inventoryPartitions = 2
	// inventoryStep is how many items one request creates.
	inventoryStep = 100
	// linesPerTopic is how many lines the console's input has for each topic of the inventory.
	linesPerTopic = 100
)

// inventory is a broker with a number of items. Each item is a name, which a topic with a record in
// each partition, a group with its offsets, a transactional id, two ACLs and a quota share.
type inventory struct {
	server *server
	client *kgo.Client
	kaas   string // the program, or empty for Kafka
	names  []string
	ids    map[string][16]byte // of the topics

	serial      int           // the last result of unique
	commandTime time.Duration // CPU time of all commands so far
}

func startInventory(ctx context.Context, by launcher, dir string) (*inventory, error) {
	settings := []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"}
	v := &inventory{ids: map[string][16]byte{}}
	var err error
	switch l := by.(type) {
	case kaasLauncher:
		v.kaas, err = filepath.Abs(l.binary) // commands run in another folder
		l.health = true
		l.overrides = append(settings, "group.initial.rebalance.delay.ms=0")
		by = l
	case apacheLauncher:
		l.overrides = slices.Concat(l.overrides, settings)
		by = l
	}
	if err != nil {
		return nil, err
	}
	if v.server, err = newServer(by, dir); err != nil {
		return nil, err
	}
	v.client, err = kgo.NewClient(kgo.SeedBrokers(v.server.address), kgo.BrokerMaxReadBytes(1<<30), kgo.RequestTimeoutOverhead(wireTimeout))
	if err != nil {
		return nil, err
	}
	if err := v.server.start(ctx); err != nil {
		return nil, errors.Join(err, v.stop(ctx))
	}
	return v, nil
}

func (v *inventory) stop(ctx context.Context) error {
	v.client.Close()
	return v.server.kill(ctx)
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
	if v.kaas == "" {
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
		produceOf(v, names), createACLsOf(v, names), alterQuotasOf(v, names),
	}
	for _, name := range names {
		requests = append(requests, offsetCommitOf(v, []string{name}), initProducerIDOf(v, []string{name}))
	}
	for _, request := range requests {
		if err := v.askUntilLoaded(ctx, request); err != nil {
			return err
		}
	}
	return nil
}

// askUntilLoaded repeats a request while new partitions and coordinators load.
func (v *inventory) askUntilLoaded(ctx context.Context, request kmsg.Request) error {
	ctx, cancel := context.WithTimeout(ctx, wireTimeout)
	defer cancel()
	for {
		_, err := v.ask(ctx, request)
		if !kerr.IsRetriable(err) || sleep(ctx, 50*time.Millisecond) != nil {
			return err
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
		"topics delete lines sink --if-exists", "topics create lines sink -p 1", "produce -t lines <lines.txt", "export >export.yaml")
}

func (v *inventory) file(name string) string { return filepath.Join(v.server.dir, name) }

// unique returns a number for a name or a value that has not been used.
func (v *inventory) unique() string {
	v.serial++
	return strconv.Itoa(v.serial)
}

func (v *inventory) cpuTime() (time.Duration, error) {
	broker, err := exactCPUTime(v.server.number)
	return broker + v.commandTime, err
}

// ask sends a request in the newest version that both sides know. It fails if any part of the response
// has an error code, so that no refusal is timed.
func (v *inventory) ask(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	response, err := v.client.SeedBrokers()[0].Request(ctx, request)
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
