package live

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	// namespacePrefix keeps the tests' namespaces apart from those of a cluster's users.
	namespacePrefix = "kaas-test-"
	// testLabel marks the namespaces that the tests have created.
	testLabel = "kaas.rs/live-test"
)

func TestMain(m *testing.M) {
	tests := func() {
		m.Run()
		for name, text := range descriptions.Range {
			fmt.Printf("\nthe namespace %s after its test:\n%s", name, text)
		}
	}
	if os.Getenv("KAAS_LIVE_IMAGE") == "" || onRig() {
		tests()
		return
	}
	if err := borrowCluster(tests); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// borrowCluster runs the tests on the cluster that KUBECONFIG names, and removes what they leave.
func borrowCluster(tests func()) error {
	if os.Getenv("KUBECONFIG") == "" {
		return errors.New("KUBECONFIG is not set: these tests do not fall back to ~/.kube/config")
	}
	dir, err := os.MkdirTemp("", "kaas-live")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := pinContext(filepath.Join(dir, "kubeconfig")); err != nil {
		return err
	}
	cluster, err := run("", "kubectl", "config", "view", "-o", "jsonpath=context {.current-context}, at {.clusters[0].cluster.server}")
	if err != nil {
		return err
	}
	fmt.Println("testing on the cluster of", cluster)
	if err := refuseUsedCluster(); err != nil {
		return err
	}
	tests()
	if os.Getenv("KAAS_KEEP_KUBERNETES") != "" {
		return nil
	}
	return cleanCluster()
}

// pinContext points KUBECONFIG at a copy of the current context. Otherwise `kubectl config
// use-context` in another terminal would send the running tests to an unchecked cluster.
func pinContext(file string) error {
	config, err := run("", "kubectl", "config", "view", "--minify", "--flatten")
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		return err
	}
	return os.Setenv("KUBECONFIG", file)
}

// refuseUsedCluster fails if the cluster has anything of kaas. The tests change and delete the CRDs,
// which would delete the topics and users of every installation.
func refuseUsedCluster() error {
	found, err := installedCRDs()
	if err != nil {
		return err
	}
	for _, query := range [][]string{
		{"namespaces", "--selector", testLabel},
		{"statefulsets,deployments", "--all-namespaces", "--selector", "app.kubernetes.io/name=kaas"},
	} {
		names, err := run("", "kubectl", append([]string{"get", "-o", "name"}, query...)...)
		if err != nil {
			return err
		}
		found = append(found, strings.Fields(names)...)
	}
	if len(found) == 0 {
		return nil
	}
	return fmt.Errorf("refusing a cluster that already has kaas resources, because the tests change and delete the CRDs:\n  %s\n"+
		"Use another cluster, or delete these if an earlier test run has left them", strings.Join(found, "\n  "))
}

// installedCRDs returns the cluster's CRDs of the group kaas.rs, as kubectl names them.
func installedCRDs() ([]string, error) {
	all, err := run("", "kubectl", "get", "crds", "-o", "name")
	var names []string
	for name := range strings.FieldsSeq(all) {
		if strings.HasSuffix(name, ".kaas.rs") {
			names = append(names, name)
		}
	}
	return names, err
}

func cleanCluster() error {
	fmt.Println("deleting the tests' namespaces and the CRDs")
	if _, err := run("", "kubectl", "delete", "namespaces", "--selector", testLabel); err != nil {
		return err
	}
	crds, err := installedCRDs()
	if err != nil || len(crds) == 0 {
		return err
	}
	_, err = run("", "kubectl", append([]string{"delete"}, crds...)...)
	return err
}
