package teams_test

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const repository = "../../.."

// The table of the manual has a row for all that a resource can say. Whoever adds a field, an
// annotation or a topic setting must decide whether a team may use it: in kaas-k8s/api/teams, and for
// a setting also in the metadata store, because a team's clients can change settings too.
func TestEverythingHasADecision(t *testing.T) {
	page, err := os.ReadFile(repository + "/docs/reference/teams.md")
	if err != nil {
		t.Fatal(err)
	}
	var decided []string
	for _, row := range regexp.MustCompile(`(?m)^\|([^|]*)\|`).FindAllStringSubmatch(string(page), -1) {
		decided = append(decided, strings.Split(row[1], "`")...)
	}
	names := slices.Concat(
		inSource(t, "kaas-k8s/api/v1alpha1", `Annotation\w+ += Group \+ "/([^"]+)"`),
		inSource(t, "kaas-k8s/internal/topics", `"kaas\.rs/([^"]+)"`),
		inSource(t, "kaas-broker/internal/settings/topicconfig", `"(kaas\.[a-z.]+)"`),
		fieldsOf(reflect.TypeFor[v1alpha1.KafkaTopicSpec]()), fieldsOf(reflect.TypeFor[v1alpha1.KafkaUserSpec]()),
	)
	// A team may set these parts of the fields that have a row.
	decided = append(decided, strings.Fields(`storage.volumes storage.volumeSelector authentication authentication.type
		password.name password.key password.valueFrom valueFrom.secretKeyRef secretKeyRef.name secretKeyRef.key secretKeyRef.optional
		scram.salt scram.storedKey scram.serverKey scram.iterations certificateRef.name authorization authorization.type
		acls.resource acls.operations acls.operation acls.type acls.host resource.type resource.name resource.patternType
		template.secret secret.metadata metadata.labels metadata.annotations`)...)
	for _, name := range names {
		if !slices.Contains(decided, name) && !strings.HasPrefix(name, "quotas.") {
			t.Errorf("may a team set %s? Decide it, and add it to docs/reference/teams.md and to the attempts", name)
		}
	}
}

// fieldsOf names the JSON fields of a type, each with the field that has it.
func fieldsOf(t reflect.Type, parent ...string) (names []string) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	for field := range t.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "-" {
			names = append(append(names, strings.Join(append(parent, name), ".")), fieldsOf(field.Type, name)...)
		}
	}
	return names
}

func inSource(t *testing.T, dir, pattern string) (names []string) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(repository, dir, "*.go"))
	for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
			names = append(names, match[1])
		}
	}
	if len(names) == 0 {
		t.Fatalf("%s no longer has %s", dir, pattern)
	}
	return names
}
