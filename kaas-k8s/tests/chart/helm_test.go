package chart

import (
	"bytes"
	"cmp"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const chartDir = "../../../deploy/helm/kaas"

// findHelm returns the path of helm, or ends the test.
func findHelm(t *testing.T) string {
	t.Helper()
	if path, err := exec.LookPath("helm"); err == nil {
		return path
	}
	home, err := os.UserHomeDir()
	if err != nil {
		t.Fatal(err)
	}
	rig := cmp.Or(os.Getenv("KAAS_RIG_HOME"), filepath.Join(home, ".cache", "kaas-rig"))
	path := filepath.Join(rig, "bin", "helm")
	if _, err := os.Stat(path); err == nil {
		return path
	}
	if os.Getenv("KAAS_REQUIRE_KUBERNETES") == "1" {
		t.Fatalf("helm is neither in PATH nor at %s", path)
	}
	t.Skipf("helm is neither in PATH nor at %s: install it to test the chart", path)
	return ""
}

// runHelm runs a command of helm that must not contact a cluster. `helm template` gets the values
// that it needs below those of the test.
func runHelm(t *testing.T, arguments ...string) (output, message string, ok bool) {
	t.Helper()
	if arguments[0] == "template" {
		arguments = slices.Insert(arguments, 1, "--values", "testdata/template.yaml")
	}
	return runHelmOn(t, forbiddenCluster(t), arguments...)
}

// forbiddenCluster returns the kubeconfig of a server that fails the test at any request. With an
// empty kubeconfig, helm would send that request to localhost:8080.
func forbiddenCluster(t *testing.T) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("helm has asked the cluster for %s", r.URL.Path)
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "kubeconfig")
	config := `{apiVersion: v1, kind: Config, current-context: test,
  contexts: [{name: test, context: {cluster: test}}], clusters: [{name: test, cluster: {server: "` + server.URL + `"}}]}`
	if err := os.WriteFile(file, []byte("---\n"+config), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// runHelmOn returns what helm writes to its two outputs, and whether it succeeded.
func runHelmOn(t *testing.T, kubeconfig string, arguments ...string) (output, message string, ok bool) {
	t.Helper()
	var out, errs bytes.Buffer
	command := exec.CommandContext(t.Context(), findHelm(t), arguments...)
	// Variables such as HELM_KUBEAPISERVER would override the kubeconfig.
	env := slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "HELM_") })
	command.Env = append(env, "KUBECONFIG="+kubeconfig, "HELM_CACHE_HOME="+t.TempDir())
	command.Stdout, command.Stderr = &out, &errs
	err := command.Run()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatalf("run helm: %v", err)
	}
	return out.String(), errs.String(), err == nil
}

// comments returns the rest of each comment line of a values file that begins with a keyword.
func comments(t *testing.T, file, keyword string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, "# "+keyword+" "); ok {
			found = append(found, strings.TrimSpace(rest))
		}
	}
	return found
}

// renderings has a function for each values file, which renders it once for all tests.
var renderings sync.Map

// rendered is template for a file that the chart must accept.
func rendered(t *testing.T, file string) string {
	t.Helper()
	render, _ := renderings.LoadOrStore(file, sync.OnceValues(func() (string, error) {
		output, message, ok := template(t, file)
		if !ok {
			return "", errors.New(message)
		}
		return output, nil
	}))
	output, err := render.(func() (string, error))()
	if err != nil {
		t.Fatalf("refused:\n%v", err)
	}
	return output
}

// template renders the chart with a values file and the arguments that it names.
func template(t *testing.T, file string) (output, message string, ok bool) {
	t.Helper()
	arguments := []string{"template", "kaas", chartDir, "--namespace", "kafka", "--values", file}
	for _, line := range comments(t, file, "helm") {
		arguments = append(arguments, strings.Fields(line)...)
	}
	return runHelm(t, arguments...)
}

// eachFile runs a test for each values file of a folder in testdata.
func eachFile(t *testing.T, folder string, test func(t *testing.T, file string)) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", folder, "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no values files in testdata/%s: %v", folder, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".yaml"), func(t *testing.T) {
			t.Parallel()
			test(t, file)
		})
	}
}
