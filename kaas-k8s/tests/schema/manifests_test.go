package schema

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/apiserver"
)

const definitions = apiserver.Repository + "/deploy/crds"

func TestResourceDefinitions(t *testing.T) {
	server := apiserver.Start(t)
	server.MustKubectl(t, "", "apply", "--server-side", "-f", definitions)
	server.MustKubectl(t, "", "wait", "--for=condition=Established", "--timeout=60s", "-f", definitions)
	files, err := filepath.Glob("testdata/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no manifests: %v", err)
	}
	api := server.Client(t)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".yaml"), func(t *testing.T) { applyEach(t, api, file) })
	}
	t.Run("largest user", func(t *testing.T) { largestUser(t, server) })
	t.Run("types read what is accepted", func(t *testing.T) { readAll(t, server) })
	t.Run("partitions that exist", func(t *testing.T) { lowerThanStatus(t, server) })
	t.Run("columns", func(t *testing.T) { columns(t, server) })
	t.Run("examples", func(t *testing.T) { checkExamples(t, server) })
	schemas := readSchemas(t, server)
	for kind, schema := range schemas {
		delete(schema.Properties, "metadata") // which Kubernetes describes
		t.Run("descriptions of "+kind, func(t *testing.T) { described(t, kind, schema) })
	}
	t.Run("keys of the broker", func(t *testing.T) {
		keysOfBroker(t, server, schemas[v1alpha1.KindKafkaTopic].Properties["spec"].Properties["config"])
	})
}

// applyEach applies the documents of a file in turn.
func applyEach(t *testing.T, api apiserver.Client, file string) {
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(string(content), "\n---\n") {
		err := api.Put(t.Context(), document)
		firstLine, _, _ := strings.Cut(strings.TrimSpace(document), "\n")
		sentence, refused := strings.CutPrefix(firstLine, "# refused: ")
		switch {
		case !refused && err != nil:
			t.Errorf("was refused: %v\n%s", err, document)
		case refused && err == nil:
			t.Errorf("was accepted:\n%s", document)
		case refused && !strings.Contains(err.Error(), sentence):
			t.Errorf("the answer lacks %q:\n%v\n%s", sentence, err, document)
		}
	}
}

// readAll checks that the Go types can read every object that the server has let in: a client that
// lists them could read none if one were not readable.
func readAll(t *testing.T, server *apiserver.Server) {
	var topics v1alpha1.KafkaTopicList
	if err := json.Unmarshal([]byte(server.MustKubectl(t, "", "get", "kkt", "-o", "json")), &topics); err != nil {
		t.Fatal(err)
	}
	var users v1alpha1.KafkaUserList
	if err := json.Unmarshal([]byte(server.MustKubectl(t, "", "get", "kku", "-o", "json")), &users); err != nil {
		t.Fatal(err)
	}
	if len(topics.Items) == 0 || len(users.Items) == 0 {
		t.Errorf("read %d topics and %d users", len(topics.Items), len(users.Items))
	}
	for _, topic := range topics.Items {
		if err := topic.Validate(); err != nil {
			t.Errorf("topic %s: %v", topic.Name, err)
		}
	}
}
