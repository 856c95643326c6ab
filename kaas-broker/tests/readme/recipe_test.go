package readme

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// recipeTimeout bounds each wait for a JVM, generously for a loaded machine.
const recipeTimeout = 5 * time.Minute

// recipe is a page of the manual in a directory of its own. Unlike read, it lets the test act
// between the page's commands. The test fails unless it has run every command.
type recipe struct {
	t     *testing.T
	page  string
	dir   string
	path  string
	env   []string
	steps []step
	ran   map[string]bool
}

var (
	// fileBlock is a code block whose first line names its file.
	fileBlock = regexp.MustCompile("(?s)```(?:properties|python)\n(# (\\S+)\n.*?)```")
	// listIndent precedes the lines of a block inside a numbered list.
	listIndent = regexp.MustCompile("(?m)^ {4}")
)

// needJVMs skips a recipe unless long tests are wanted, and makes JVMs start faster.
func needJVMs(t *testing.T) {
	t.Helper()
	testtier.Soak(t)
	harness.NeedKaas(t)
	harness.Find(t, "java")
	t.Setenv("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 -Xmx384m")
}

// openRecipe is openPage for a page of docs/migrate, which also gets Kafka's shell tools.
func openRecipe(t *testing.T, page string, addresses ...string) *recipe {
	t.Helper()
	r, tools := openPage(t, "migrate/"+page, addresses...), harness.ShellTools(t, "3.7.2")
	r.path = tools + ":" + filepath.Dir(harness.JavaFor(t, "3.7.2")) + ":" + r.path
	r.env = append(r.env, "KAFKA_HOME="+filepath.Dir(tools), "KAFKA_JIT=1", "KAFKA_HEAP=384m")
	return r
}

// openPage writes the page's files. "page.md#One#Two" selects the sections with these headings of the
// second level. addresses are pairs: one on the page, and the test's own.
func openPage(t *testing.T, page string, addresses ...string) *recipe {
	t.Helper()
	root := harness.Root(t)
	programs := t.TempDir()
	if err := os.Symlink(harness.Binary(t), filepath.Join(programs, "kaas")); err != nil {
		t.Fatal(err)
	}
	r := &recipe{t: t, page: page, dir: t.TempDir(), ran: map[string]bool{}, path: programs + ":" + os.Getenv("PATH")}
	text := strings.NewReplacer(addresses...).Replace(readSections(t, root, page))
	for _, block := range fileBlock.FindAllStringSubmatch(text, -1) {
		r.write(block[2], block[1])
	}
	r.steps = steps(listIndent.ReplaceAllString(text, ""))
	if err := os.Symlink(filepath.Join(root, "scripts"), filepath.Join(r.dir, "scripts")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, s := range r.steps {
			if !t.Failed() && !t.Skipped() && !r.ran[s.command] {
				t.Errorf("%s has a command that the test did not run: %s", page, s.command)
			}
		}
	})
	return r
}

// readSections returns the sections that page names, or else all that need no Kubernetes:
// kaas-k8s/tests/live follows the others.
func readSections(t *testing.T, root, page string) string {
	t.Helper()
	names := strings.Split(page, "#")
	raw, err := os.ReadFile(filepath.Join(root, "docs", names[0]))
	if err != nil {
		t.Fatal(err)
	}
	headings := names[1:]
	sections := slices.DeleteFunc(strings.SplitAfter(string(raw), "\n## "), func(section string) bool {
		if heading, _, _ := strings.Cut(section, "\n"); len(headings) > 0 {
			return !slices.Contains(headings, heading)
		}
		return strings.Contains(section, "\n$ kubectl ") || strings.Contains(section, "\n$ deploy/backup.sh ")
	})
	if len(sections) < len(headings) {
		t.Fatalf("%s lacks one of the sections %q", names[0], headings)
	}
	return strings.Join(sections, "")
}

func (r *recipe) write(name, text string) {
	r.t.Helper()
	if err := os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// find returns the only command of the page that contains part. A line break matches its end.
func (r *recipe) find(part string) step {
	r.t.Helper()
	var found []step
	for _, s := range r.steps {
		if strings.Contains(s.command+"\n", part) {
			found = append(found, s)
		}
	}
	if len(found) != 1 {
		r.t.Fatalf("%s has %d commands with %q, want 1", r.page, len(found), part)
	}
	r.ran[found[0].command] = true
	return found[0]
}

func (r *recipe) shell(command string) harness.Command {
	env := append([]string{"PATH=" + r.path}, r.env...)
	return harness.Command{Program: "bash", Arguments: []string{"-c", command}, Dir: r.dir, Env: env, Timeout: recipeTimeout}
}

// try runs a command, and returns an error unless it succeeds with the page's output.
func (r *recipe) try(part string) error {
	r.t.Helper()
	s := r.find(part)
	result := r.shell(s.command).Try(r.t)
	if result.Status != 0 || !s.matches(result.Output) {
		return fmt.Errorf("%s\nexited with %d and printed\n%s%s\nbut %s says\n%s",
			s.command, result.Status, result.Output, result.Errors, r.page, strings.Join(s.want, "\n"))
	}
	return nil
}

func (r *recipe) run(parts ...string) {
	r.t.Helper()
	for _, part := range parts {
		if err := r.try(part); err != nil {
			r.t.Fatal(err)
		}
	}
}

// repeat runs a command until it gives the page's output.
func (r *recipe) repeat(part string) {
	r.t.Helper()
	harness.Eventually(r.t, recipeTimeout, func() error { return r.try(part) })
}

// start runs a command that keeps its terminal.
func (r *recipe) start(part string) *harness.Process {
	r.t.Helper()
	return harness.Launch(r.t, r.shell("exec "+r.find(part).command+" >&2"), nil)
}

// authorizing are the settings of a broker with ACLs. The test itself is User:ANONYMOUS.
func authorizing() map[string]string {
	return map[string]string{
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":           "User:ANONYMOUS;User:admin",
	}
}

// securedKaas is a broker with ACLs, and with SCRAM on a second listener.
type securedKaas struct {
	*harness.Broker
	sasl string
	// admin is a super user's client file for that listener.
	admin string
}

func startSecuredKaas(t *testing.T, settings map[string]string) securedKaas {
	t.Helper()
	sasl := harness.FreeAddress(t)
	broker := harness.Start(t, harness.Options{
		Overrides: settings, Listeners: []string{"SASL_PLAINTEXT://" + sasl}, Decodes: []string{"compaction", "timestamp-lookup"},
	})
	harness.Command{Program: harness.Binary(t), Input: "admin-secret\n", Arguments: []string{
		"users", "add", "admin", "--password-file", "-", "--bootstrap-server", broker.Bootstrap(),
	}}.Run(t)
	return securedKaas{broker, sasl, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n" +
		`sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="admin-secret";` + "\n"}
}
