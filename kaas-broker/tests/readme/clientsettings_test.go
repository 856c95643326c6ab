package readme

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const clientsPage = "operate/clients.md"

// producerProgram takes the Go block of clientsPage.
const producerProgram = `package main

import (
	"context"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	%s
	if err == nil {
		err = client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders", Value: []byte("from franz-go")}).FirstErr()
	}
	if err != nil {
		log.Fatal(err)
	}
}`

func TestClientsPage(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	harness.Find(t, "java")
	harness.Find(t, "kcat")
	address := harness.Start(t, harness.Options{}).Bootstrap()
	r := openPage(t, clientsPage, "localhost:9092", address)
	r.path = harness.ShellTools(t, harness.Java43) + ":" + r.path
	r.run("topics create", "kafka-producer-perf-test.sh", "kcat")

	code := strings.ReplaceAll(blocks(t, clientsPage, "go")[0], "localhost:9092", address)
	r.write("main.go", fmt.Sprintf(producerProgram, code))
	harness.Command{Program: "go", Arguments: []string{"run", filepath.Join(r.dir, "main.go")}, Timeout: recipeTimeout}.Run(t)

	got := r.shell("kaas consume -e -t orders -b " + address).Run(t)
	if strings.Count(got, "\n") != 12 || !strings.HasSuffix(got, "from librdkafka\nfrom franz-go\n") {
		t.Errorf("want ten records of Java and one of each other client, got\n%s", got)
	}
}

// blocks returns a page's code blocks in one language. There must be at least one.
func blocks(t *testing.T, page, language string) []string {
	t.Helper()
	var found []string
	text := readSections(t, harness.Root(t), page)
	for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	if len(found) == 0 {
		t.Fatalf("%s has no %s block", page, language)
	}
	return found
}
