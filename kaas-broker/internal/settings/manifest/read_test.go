package manifest_test

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// head begins a manifest; its lines are 1 to 3.
const head = "apiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic\nmetadata: {name: orders}\n"

func TestReadTopic(t *testing.T) {
	for name, test := range map[string]struct {
		text string
		want manifest.Topic
	}{
		"name only": {head, manifest.Topic{Name: "orders"}},
		"everything": {
			head + "spec: {topicName: Orders.v1, partitions: 12, replicas: 3, storage: {volumes: [fast, slow]}, config: {retentionMs: 604800000, cleanup.policy: \"compact,delete\"}}\nstatus: {anything: 1}\n",
			manifest.Topic{
				Name: "Orders.v1", Partitions: 12, Replicas: 3,
				Config: map[string]string{"retention.ms": "604800000", "cleanup.policy": "compact,delete", "kaas.volumes": "fast,slow"},
			},
		},
		"Strimzi's version": {
			"apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {name: orders, labels: {strimzi.io/cluster: c}}\nspec: {replicas: 3, config: {compression.zstd.level: -5}}",
			manifest.Topic{Name: "orders", Replicas: 3, Config: map[string]string{"compression.zstd.level": "-5"}},
		},
		"Strimzi's previous version": {
			"apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nmetadata: {name: orders}\nspec: {replicas: 3, config: {retention.ms: 5}}",
			manifest.Topic{Name: "orders", Replicas: 3, Config: map[string]string{"retention.ms": "5"}},
		},
		"labels of volumes": {
			head + "spec: {storage: {volumeSelector: {tier: fast, class: a}}}",
			manifest.Topic{Name: "orders", Config: map[string]string{"kaas.volume.selector": "class=a,tier=fast"}},
		},
		"numbers as YAML spells them": {
			head + "spec: {config: {a: 6.048e8, b: 0x10, c: 0.25, d: -1, e: '007', f: True, g: null, h: 99999999999999999999, i: 1.0}}",
			manifest.Topic{Name: "orders", Config: map[string]string{
				"a": "604800000", "b": "16", "c": "0.25", "d": "-1", "e": "007", "f": "true", "h": "99999999999999999999", "i": "1",
			}},
		},
		"an alias": {head + "spec: {partitions: &n 3, replicas: *n}", manifest.Topic{Name: "orders", Partitions: 3, Replicas: 3}},
		"JSON":     {`{"apiVersion": "kaas.rs/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "orders"}}`, manifest.Topic{Name: "orders"}},
	} {
		t.Run(name, func(t *testing.T) {
			objects, problems := manifest.Read("f.yaml", strings.NewReader(test.text))
			if len(objects.Topics) != 1 || len(problems) != 0 {
				t.Fatalf("%d topics, problems %v", len(objects.Topics), problems)
			}
			got := objects.Topics[0]
			if got.Name != test.want.Name || got.Partitions != test.want.Partitions || got.Replicas != test.want.Replicas ||
				!maps.Equal(got.Config, test.want.Config) {
				t.Errorf("read %+v, want %+v", got, test.want)
			}
		})
	}
}

// Each problem names its file, document, line and field, and says what to write.
func TestReadWrongManifests(t *testing.T) {
	for name, test := range map[string]struct{ text, want string }{
		"not YAML":                {head + "spec: ]", "f.yaml, document 1: it is not YAML, near line 3"},
		"a text":                  {"orders", `f.yaml:1, document 1: want a manifest and not plain text; it begins with apiVersion: kaas.rs/v1alpha1`},
		"no kind":                 {"metadata: {name: a}", "f.yaml:1, document 1, kind: it is missing; write kind: KafkaTopic or kind: KafkaUser"},
		"Strimzi's user":          {"apiVersion: kafka.strimzi.io/v1beta1\nkind: KafkaUser", "document 1, apiVersion: \"kafka.strimzi.io/v1beta1\" is another kind of KafkaUser; write apiVersion: kaas.rs/v1alpha1"},
		"another kind":            {"kind: Deployment", `document 1, kind: "Deployment" is unknown here; write kind: KafkaTopic or kind: KafkaUser, or leave the document out`},
		"Strimzi's topic":         {"apiVersion: kafka.strimzi.io/v1beta1\nkind: KafkaTopic", "document 1, apiVersion: \"kafka.strimzi.io/v1beta1\" is another kind of KafkaTopic; write apiVersion: kaas.rs/v1alpha1"},
		"no version":              {"kind: KafkaTopic", "apiVersion: it is missing; write apiVersion: kaas.rs/v1alpha1"},
		"no name":                 {"apiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic", "metadata.name: the topic has no name; write metadata: {name: orders}"},
		"a bad name":              {head + "spec: {topicName: a/b}", `spec.topicName: "a/b" is not a valid topic name; write 1 to 249 letters`},
		"a name that is a number": {"apiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic\nmetadata: {name: 2024}", `f.yaml:3, document 1, metadata.name: YAML reads 2024 as something else than a text; write "2024"`},
		"a misspelled field":      {head + "spec:\n  partition: 3", "f.yaml:5, document 1, spec.partition: there is no such field; write partitions"},
		"a field out of place":    {head + "config: {}", "config: there is no such field; the fields here are apiVersion, kind, metadata, spec, status"},
		"a field twice":           {head + "spec: {partitions: 1, partitions: 2}", "spec.partitions: it stands here twice; keep one of them"},
		"partitions in words":     {head + "spec: {partitions: three}", "spec.partitions: three is not possible; write a whole number from 1 to 2147483647"},
		"quoted partitions":       {head + "spec: {partitions: '3'}", `spec.partitions: "3" is a text; write 3 without quotes`},
		"negative partitions":     {head + "spec: {partitions: -1}", "spec.partitions: -1 is not possible; write a whole number from 1"},
		"half a partition":        {head + "spec: {partitions: 1.5}", "spec.partitions: 1.5 is not possible"},
		"too many replicas":       {head + "spec: {replicas: 40000}", "spec.replicas: 40000 is not possible; write a whole number from 1 to 32767"},
		"a list of configuration": {head + "spec: {config: [a]}", "spec.config: want fields and not a list"},
		"a list as a value":       {head + "spec: {config: {cleanup.policy: [compact, delete]}}", `spec.config.cleanup.policy: want one value and not a list; write a text, a number, true or false (several are one text: "compact,delete")`},
		"two spellings":           {head + "spec: {config: {retentionMs: 1, retention.ms: 1}}", "spec.config.retention.ms: retention.ms stands here as retentionMs, too; keep one of them"},
		"merged fields":           {head + "spec: {config: {<<: {a: 1}}}", "spec.config: fields are not merged from elsewhere; write them out"},
		"storage twice":           {head + "spec: {storage: {volumes: [a], volumeSelector: {b: c}}}", "spec.storage: volumes and volumeSelector exclude each other"},
		"one volume, no list":     {head + "spec: {storage: {volumes: fast}}", "spec.storage.volumes: want a list and not \"fast\"; write [fast]"},
		"a label as a number":     {head + "spec: {storage: {volumeSelector: {tier: 1}}}", "spec.storage.volumeSelector.tier: YAML reads 1 as something else"},
		"volumes in two places":   {head + "spec: {config: {kaas.volumes: a}, storage: {volumes: [b]}}", "spec.storage: spec.config.kaas.volumes says the same; keep one of them"},
		"the second document":     {head + "---\n# nothing\n---\n" + head + "spec: 3", `f.yaml:10, document 3, spec: want fields and not "3"`},
		"a list of nothing":       {"apiVersion: v1\nkind: List", "items: want the list of manifests"},
	} {
		t.Run(name, func(t *testing.T) {
			_, problems := manifest.Read("f.yaml", strings.NewReader(test.text))
			if len(problems) != 1 {
				t.Fatalf("%d problems: %v", len(problems), problems)
			}
			if got := problems[0].String(); !strings.Contains(got, test.want) {
				t.Errorf("it says  %s\nwant     %s", got, test.want)
			}
		})
	}
}

func TestReadFindsEveryProblem(t *testing.T) {
	_, problems := manifest.Read("f.yaml", strings.NewReader(head+"spec: {partitions: x, replicas: x}\n---\nkind: Pod\n---\n"+head+"spec: {config: 1}\n"))
	if len(problems) != 4 {
		t.Errorf("%d problems: %v", len(problems), problems)
	}
}

func TestReadKubernetesLists(t *testing.T) {
	text := "apiVersion: v1\nkind: List\nitems:\n" +
		"- {apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: a, uid: x}}\n- {apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: b}}\n" +
		"- {apiVersion: kaas.rs/v1alpha1, kind: KafkaUser, metadata: {name: a}}\n"
	objects, problems := manifest.Read("f.yaml", strings.NewReader(text))
	if len(problems) != 0 || len(objects.Topics) != 2 || objects.Topics[1].Name != "b" || len(objects.Users) != 1 {
		t.Errorf("read %v, problems %v", objects, problems)
	}
}

func TestLoad(t *testing.T) {
	dir := t.TempDir()
	empty := filepath.Join(dir, "empty")
	if err := os.Mkdir(empty, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"b.yaml": head, "a.json": "{}", "c.yml": strings.Replace(head, "orders", "payments", 1), "notes.txt": "]"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, test := range map[string]struct {
		paths  []string
		topics int
		wrong  string
	}{
		"a folder":            {[]string{dir}, 2, "a.json:1, document 1, kind"},
		"two files":           {[]string{filepath.Join(dir, "b.yaml"), filepath.Join(dir, "c.yml")}, 2, ""},
		"a topic twice":       {[]string{filepath.Join(dir, "b.yaml"), "-"}, 2, "standard input:1, document 1, metadata.name: topic orders stands in " + filepath.Join(dir, "b.yaml") + ":1"},
		"an empty folder":     {[]string{empty}, 0, "there is no *.yaml"},
		"a file without text": {[]string{os.DevNull}, 0, "there is no manifest"},
		"no such file":        {[]string{filepath.Join(dir, "none")}, 0, "no such file"},
	} {
		t.Run(name, func(t *testing.T) {
			objects, problems := manifest.Load(test.paths, strings.NewReader(head))
			var text strings.Builder
			for _, p := range problems {
				text.WriteString(p.String() + "\n")
			}
			if len(objects.Topics) != test.topics || (text.Len() > 0) != (test.wrong != "") || !strings.Contains(text.String(), test.wrong) {
				t.Errorf("%d topics, problems:\n%s", len(objects.Topics), &text)
			}
		})
	}
}

func FuzzRead(f *testing.F) {
	f.Add(head + "spec: {partitions: 3, config: {a: 1e3}}")
	f.Add("a: &a [*a]\n---\n<<: *b")
	f.Add(userHead + "spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: a}, operations: [Read]}]}, quotas: {requestPercentage: 1}}")
	f.Add("kind: List\nitems: [{}]")
	f.Fuzz(func(_ *testing.T, text string) {
		manifest.Read("f.yaml", strings.NewReader(text))
	})
}
