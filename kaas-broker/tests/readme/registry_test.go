package readme

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// TestRecipeSchemaRegistry moves a registry from Kafka to kaas, kills the leader of its topic, and
// restores that topic. After each step it must have all schemas under their IDs, and take a new one.
func TestRecipeSchemaRegistry(t *testing.T) {
	needJVMs(t)
	java := findJava(t, 21)
	for _, program := range []string{"curl", "mvn", "python3"} {
		harness.Find(t, program)
	}
	kafka := harness.StartApache(t, harness.Options{KafkaVersion: harness.Java43})
	kaas := harness.StartCluster(t, 2, harness.Options{})
	address, management := harness.FreeAddress(t), harness.FreeAddress(t)
	port := func(address string) string { return address[strings.LastIndex(address, ":")+1:] }
	r := openPage(t, "migrate/connect.md#Schema registry", "localhost:9092", kaas.Bootstrap(), "8081", port(address), "8082", port(management))
	r.path = java + ":" + r.path
	r.env = append(r.env, "KAAS_BOOTSTRAP_SERVER="+kaas.Bootstrap())
	r.run("mvn", "pip install")
	schemas := &registry{t: t, url: "http://" + address + "/apis/ccompat/v7", schemas: map[int]string{}}

	onKafka := strings.Replace(r.find("quarkus-run.jar").command, kaas.Bootstrap(), kafka.Bootstrap(), 1)
	process := harness.Launch(t, r.shell("exec "+onKafka+" >&2"), nil)
	r.repeat("curl")
	schemas.register("BeforeMirror")
	r.write("old.properties", "bootstrap.servers="+kafka.Bootstrap()+"\n")
	r.shell("kaas mirror create old --source-config old.properties").Run(t)
	schemas.register("DuringMirror")
	process.Terminate(t, recipeTimeout)
	r.run("mirror promote")
	r.shell("kaas mirror delete old").Run(t)
	kafka.Kill(t)
	process = r.start("quarkus-run.jar")
	schemas.check()
	schemas.register("AfterMigration")
	r.run("orders.py write", "orders.py read")

	journalLeader(t, kaas).Kill(t)
	schemas.register("AfterKill")
	schemas.check()
	kaas.Resume(t)
	kaas.Settle(t)

	r.shell("kaas snapshots create nightly").Run(t)
	lost := schemas.register("AfterSnapshot")
	delete(schemas.schemas, lost)
	process.Terminate(t, recipeTimeout)
	r.run("topics delete", "topics clone")
	r.start("quarkus-run.jar")
	schemas.check()
	if id := schemas.register("AfterRestore"); id != lost {
		t.Errorf("the first schema after the restore has the ID %d; the page says that %d is used again", id, lost)
	}
	schemas.check()
	r.run("orders.py read") // it has no schema of its own
}

// findJava returns the bin folder of the first Java that has at least a version.
func findJava(t *testing.T, version int) string {
	t.Helper()
	homes, _ := filepath.Glob("/usr/lib/jvm/*")
	onPath, _ := exec.LookPath("java")
	onPath, _ = filepath.EvalSymlinks(onPath)
	for _, home := range append([]string{os.Getenv("JAVA_HOME"), filepath.Dir(filepath.Dir(onPath))}, homes...) {
		release, _ := os.ReadFile(filepath.Join(home, "release"))
		if match := regexp.MustCompile(`(?m)^JAVA_VERSION="(\d+)`).FindSubmatch(release); match != nil {
			if found, _ := strconv.Atoi(string(match[1])); found >= version {
				return filepath.Join(home, "bin")
			}
		}
	}
	t.Skipf("needs Java %d or later in JAVA_HOME, on the PATH or in /usr/lib/jvm", version)
	return ""
}

func journalLeader(t *testing.T, kaas *harness.Cluster) *harness.Broker {
	t.Helper()
	c := connect(t, kaas.Brokers[0].Bootstrap())
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new("kafkasql-journal")}}
	response, err := request.RequestWith(t.Context(), c)
	must.Succeed(c.t, err)
	return kaas.Brokers[response.Topics[0].Partitions[0].Leader-1]
}

// registry is a client of the Confluent-compatible API. It remembers what it has registered.
type registry struct {
	t       *testing.T
	url     string
	schemas map[int]string // by ID
}

type registryEntry struct {
	ID     int    `json:"id,omitempty"`
	Schema string `json:"schema"`
}

// register adds a schema under a new subject, and returns its ID.
func (r *registry) register(name string) int {
	r.t.Helper()
	schema := fmt.Sprintf(`{"type":"record","name":%q,"fields":[]}`, name)
	id := r.call(http.MethodPost, "/subjects/"+name+"/versions", fmt.Sprintf(`{"schema":%q}`, schema)).ID
	if other, taken := r.schemas[id]; taken || id == 0 {
		r.t.Fatalf("%s has got the ID %d, which is that of %q", name, id, other)
	}
	r.schemas[id] = schema
	return id
}

func (r *registry) check() {
	r.t.Helper()
	for id, want := range r.schemas {
		if got := r.call(http.MethodGet, fmt.Sprint("/schemas/ids/", id), "").Schema; got != want {
			r.t.Fatalf("schema %d is %s, want %s", id, got, want)
		}
	}
}

// call repeats a request while the registry starts, or waits for a new leader.
func (r *registry) call(method, path, body string) (entry registryEntry) {
	r.t.Helper()
	harness.Eventually(r.t, recipeTimeout, func() error {
		request, err := http.NewRequestWithContext(r.t.Context(), method, r.url+path, strings.NewReader(body))
		if err != nil {
			return err
		}
		request.Header.Set("Content-Type", "application/vnd.schemaregistry.v1+json")
		response, err := (&http.Client{Timeout: recipeTimeout}).Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("%s %s: %s", method, path, response.Status)
		}
		return json.NewDecoder(response.Body).Decode(&entry)
	})
	return entry
}
