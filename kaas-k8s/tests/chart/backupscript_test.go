package chart

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeKubectl answers the script's questions, and ends it at its first change.
const fakeKubectl = `#!/bin/sh
case "$*" in
*"get statefulset"*) echo data kaas-data ;;
*"get volumesnapshotclass"*) printf %s "$DRIVER" ;;
*"get pods"*) printf %s "$PODS" ;;
*"create "*) echo snapshot requested >&2; exit 1 ;;
esac
`

func TestBackupScriptRefusesSnapshotsThatAreNotAtomic(t *testing.T) {
	for name, c := range map[string]struct {
		driver, pods string
		refused      bool
	}{
		"an archive of running brokers": {"nfs.csi.k8s.io", "pod/kaas-0", true},
		"an archive of stopped brokers": {"nfs.csi.k8s.io", "", false},
		"an atomic snapshot":            {"cephfs.csi.ceph.com", "pod/kaas-0", false},
	} {
		t.Run(name, func(t *testing.T) {
			folder, output, err := runBackupScript(t, fakeKubectl, "DRIVER="+c.driver, "PODS="+c.pods)
			want := "snapshot requested"
			if c.refused {
				want = "kaas snapshots"
			}
			if _, missing := os.Stat(folder); err == nil || !strings.Contains(output, want) || (missing != nil) != c.refused {
				t.Errorf("the script ended with %v, and the folder has %v:\n%s", err, missing, output)
			}
		})
	}
}

// kubectlWithTeams has two teams, and prints the request in place of the objects.
const kubectlWithTeams = `#!/bin/sh
case "$*" in
*"get statefulset"*kaas-teams*) printf %s "$TEAMS" ;;
*"get statefulset"*rs/secrets*) echo restic ;;
*"get statefulset"*) echo data kaas-data ;;
*"get configmap"*) [ -n "$TEAMS" ] && printf %s '{"teams":[{"namespace":"shop","prefix":"shop."},{"namespace":"idle","prefix":"i."}]}' ;;
*"shop get kafkausers.kaas.rs -o jsonpath"*) printf %s 'own --all-namespaces * ada' ;;
*"shop get secrets --selector"*) printf %s 'ada bob' ;;
*" get "*"-o json") echo "$*" ;;
"patch --local"* | *"create "*) cat ;;
esac
`

func TestBackupScriptSavesTeams(t *testing.T) {
	if _, output, err := runBackupScript(t, kubectlWithTeams, "TEAMS="); err != nil {
		t.Errorf("without teams and access to ConfigMaps, the script ended with %v:\n%s", err, output)
	}
	folder, output, err := runBackupScript(t, kubectlWithTeams, "TEAMS=kaas-teams")
	resources, _ := os.ReadFile(filepath.Join(folder, "resources.json"))
	want := `--namespace kafka get secrets restic --ignore-not-found -o json
--namespace kafka get kafkausers.kaas.rs,kafkatopics.kaas.rs --ignore-not-found -o json
--namespace shop get secrets ada bob own --ignore-not-found -o json
--namespace shop get kafkausers.kaas.rs,kafkatopics.kaas.rs --ignore-not-found -o json
--namespace idle get kafkausers.kaas.rs,kafkatopics.kaas.rs --ignore-not-found -o json
`
	if err != nil || string(resources) != want {
		t.Errorf("the script ended with %v, and saved:\n%s\n%s", err, resources, output)
	}
}

// kubectlWithSizes prints each patch in place of its result.
const kubectlWithSizes = `#!/bin/sh
case "$*" in
*"get statefulset"*kaas-teams*) ;;
*"get statefulset"*) echo data kaas-data ;;
*requests.storage*) printf %s "$REQUEST" ;;
*restoreSize*) printf %s "$SNAPSHOT" ;;
"patch --local"*) echo "$*" ;;
esac
`

func TestBackupScriptMakesClaimsAsLargeAsTheirSnapshots(t *testing.T) {
	for _, c := range []struct{ request, snapshot, want string }{
		{"10Gi", "", "10Gi"},
		{"10Gi", "10737418240", "10Gi"},
		{"10Gi", "4096", "10Gi"},
		{"10G", "10737418240", "10737418240"},
		{"1536Mi", "2147483648", "2147483648"},
		{"1181116006400m", "2147483648", "2147483648"},
		{"2Ti", "2147483648", "2Ti"},
		{"3e9", "2147483648", "3e9"},
	} {
		folder, output, err := runBackupScript(t, kubectlWithSizes, "REQUEST="+c.request, "SNAPSHOT="+c.snapshot)
		if volumes, _ := os.ReadFile(filepath.Join(folder, "volumes.yaml")); err != nil || !strings.Contains(string(volumes), `"storage": "`+c.want+`"`) {
			t.Errorf("%+v: the script ended with %v, and saved:\n%s\n%s", c, err, volumes, output)
		}
	}
}

func runBackupScript(t *testing.T, kubectl string, environment ...string) (folder, output string, _ error) {
	t.Helper()
	dir := t.TempDir()
	for _, program := range []string{"kubectl", "helm"} {
		if err := os.WriteFile(filepath.Join(dir, program), []byte(kubectl), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	folder = filepath.Join(dir, "backup")
	script := exec.CommandContext(t.Context(), "../../../deploy/backup.sh", "kafka", "class", folder)
	script.Env = append(append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH")), environment...)
	printed, err := script.CombinedOutput()
	return folder, string(printed), err
}
