package integration_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestControllerMakesWhatIsDeclared(t *testing.T) {
	check := leakCheck(t)
	terms := make(chan declare.Term, 1)
	b := open(t, broker.Options{Elected: func(ctx context.Context, term declare.Term) {
		terms <- term
		<-ctx.Done()
	}})
	stop := serve(t, b)
	term := <-terms
	declared := assignment.Declaration{Name: "orders", UID: "1", Partitions: 2}
	made, err := term.Declare(within(t), "Orders", declared)
	if err != nil {
		t.Fatal(err)
	}
	client := newClient(t, b, kgo.DefaultProduceTopic("Orders"))
	if err := client.ProduceSync(within(t), kgo.StringRecord("one")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	declared.Partitions = 1
	if _, err := term.Declare(within(t), "Orders", declared); !errors.Is(err, declare.ErrRefused) {
		t.Errorf("fewer partitions: %v", err)
	}
	if err := term.Keep(within(t), made.ID, time.Hour); err != nil {
		t.Fatal(err)
	}
	if _, err := term.Restore(within(t), made.ID); err != nil {
		t.Fatal(err)
	}
	reader := newClient(t, b, kgo.ConsumeTopics("Orders"))
	if records := reader.PollRecords(within(t), 1).Records(); len(records) != 1 || string(records[0].Value) != "one" {
		t.Errorf("the restored topic has %d records", len(records))
	}
	client.Close()
	reader.Close()
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	check()
}

func TestControllerGivesWhatIsDeclaredForUsers(t *testing.T) {
	check := leakCheck(t)
	terms := make(chan declare.Term, 1)
	b := open(t, broker.Options{
		Config: load(t, "--health-addr", "off", "--override", "authorizer.class.name="+config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS"),
		Elected: func(ctx context.Context, term declare.Term) {
			terms <- term
			<-ctx.Done()
		},
	})
	stop := serve(t, b)
	term := <-terms
	client := newClient(t, b)
	// acls are the topics that rules of ada name, as Kafka's tools see it.
	acls := func() string {
		rules, err := users.Rules(within(t), client, "User:ada")
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, rule := range rules {
			names = append(names, rule.Name)
		}
		return strings.Join(names, " ")
	}
	apply := func(spec string) error {
		principal, err := term.DeclareUser(within(t), declare.DeclaredUser{Name: "ada", UID: "1", Spec: json.RawMessage(spec)})
		if err == nil && principal != "User:ada" {
			t.Errorf("declared %s", principal)
		}
		return err
	}
	const good = `{"authorization":{"type":"simple","acls":[{"resource":{"type":"topic","name":"orders"},"operations":["Read"]}]},"quotas":{"producerByteRate":1024}}`
	if err := apply(good); err != nil || acls() != "orders" {
		t.Fatalf("%v; rules for %q", err, acls())
	}
	if limits, err := users.Quotas(within(t), client, users.Entity{"user": new("ada")}); err != nil || limits["producer_byte_rate"] != 1024 {
		t.Errorf("quotas %v, %v", limits, err)
	}
	for _, spec := range []string{`{"quotas":{"producerByteRate":0}}`, `{"authorization":{"type":"opa"}}`, `{"principal":"User:<default>"}`} {
		if err := apply(spec); !errors.Is(err, declare.ErrRefused) || acls() != "orders" {
			t.Errorf("%s: %v; rules for %q", spec, err, acls())
		}
	}
	if known, _ := term.DeclaredUser("ada"); known.UID != "1" || string(known.Spec) != good {
		t.Errorf("remembered: %+v", known)
	}
	if err := term.UndeclareUser(within(t), "ada"); err != nil || acls() != "" || len(term.DeclaredUsers()) != 0 {
		t.Errorf("after the deletion: %v; rules for %q", err, acls())
	}
	client.Close()
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	if err := term.UndeclareUser(context.Background(), "bob"); err != nil {
		t.Errorf("nothing to take away: %v", err)
	}
	check()
}
