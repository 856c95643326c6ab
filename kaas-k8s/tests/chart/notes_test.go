package chart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// chartWithNotes returns a copy of the chart whose template notes.yaml holds the text of NOTES.txt.
// Only `helm install` prints that text, and Helm 3 contacts a cluster even for a dry run.
func chartWithNotes(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(chartDir)); err != nil {
		t.Fatal(err)
	}
	const text = `notes: {{ include (print .Template.BasePath "/NOTES.txt") . | toJson }}`
	if err := os.WriteFile(filepath.Join(dir, "templates", "notes.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// What `helm install` prints fits the values.
func TestNotes(t *testing.T) {
	chart := chartWithNotes(t)
	for name, test := range map[string]struct {
		values      []string
		says, hides []string
	}{
		"no values": {
			nil,
			[]string{
				"kaas 0.1.0 starts with 1 broker.",
				"kubectl exec -n kafka kaas-0 -- /kaas produce --bootstrap-server kaas-bootstrap:9092 --topic greetings hello\n",
				"\nkubectl port-forward -n kafka pod/kaas-0 19092\n",
				"admits only kafka to the listener plain", "--set 'networkPolicy.trustedNamespaces={NAMESPACE}'",
				"leaves the records in the volume claim kaas-data",
				"WARNING: with a single broker", "WARNING: this release takes no backups",
			},
			[]string{"kaas-1", "directory delegations"},
		},
		"several brokers and a backup": {
			[]string{"storage.className=nfs-csi", "broker.replicaCount=2", "backup.schedule=@daily", "backup.existingSecret=restic"},
			nil,
			[]string{"WARNING"},
		},
		"passwords in an upgrade": {
			[]string{"auth.requireSasl=true", "--is-upgrade", "--api-versions=kaas.rs/v1alpha1/KafkaCluster"},
			[]string{"Users and their passwords stay"},
			[]string{"users add"},
		},
		"three brokers": {
			[]string{"storage.className=nfs-csi", "broker.replicaCount=3"},
			[]string{"starts with 3 brokers.", "\nkubectl port-forward -n kafka pod/kaas-0 19092 &\n", "\nkubectl port-forward -n kafka pod/kaas-2 19094 &\n"},
			nil,
		},
		"a shared volume": {
			[]string{"storage.className=nfs-csi", "broker.replicaCount=2"},
			[]string{"fs.leases-enable=0", "directory_delegations=N"},
			nil,
		},
		"alerts without an operator": {[]string{"observability.alerts.enabled=true"}, []string{"There are no alerts: this cluster has no Prometheus operator."}, nil},
		"no operator": {
			[]string{"observability.podMonitor.enabled=true", "networkPolicy.trustedNamespaces={monitoring}"},
			[]string{"There is no PodMonitor: this cluster has no Prometheus operator."},
			nil,
		},
		"passwords": {
			[]string{"listeners[0].name=apps", "listeners[0].port=9092", "listeners[0].authentication.type=scram-sha-512", "authorization.type=simple", "storage.controlPlane.enabled=true"},
			[]string{"\nkubectl exec -n kafka kaas-0 -- /kaas users add ada --data-dir /cluster --bootstrap-server kaas-bootstrap:9092 --allow 'all topic *'"},
			[]string{"/kaas produce", "may read and write everything"},
		},
		"rules without a login": {
			[]string{"authorization.type=simple"},
			[]string{"Only what ACLs allow is allowed. The users in authorization.superUsers may create ACLs, but that list is empty."},
			[]string{"/kaas produce"},
		},
		"a move": {
			[]string{"storage.controlPlane.enabled=true", "storage.controlPlane.move=true"},
			[]string{"kubectl wait -n kafka --for=condition=Complete job/kaas-move"},
			[]string{"starts with"},
		},
		"several volumes": {
			[]string{"storage.pool[0].name=bulk", "storage.pool[0].size=1Gi"},
			[]string{"leaves the records in the volume claims kaas-data, kaas-vol-bulk."},
			nil,
		},
		"a listener to the outside": {
			[]string{"listeners[0].name=nodes", "listeners[0].port=9093", "listeners[0].type=nodeport"},
			[]string{`kafkacluster/kaas -o jsonpath='{.status.listeners[?(@.name=="nodes")]`, "WARNING: nodes has no authentication."},
			nil,
		},
		"a cache above the memory limit": {
			[]string{"remoteStorage.url=s3://cold", "remoteStorage.cacheSize=2Gi"},
			[]string{"add up to 2112Mi. Brokers reduce them to 512Mi"},
			nil,
		},
		"an override for the current remote store": {
			[]string{"remoteStorage.url=s3://cold", "remoteStorage.replaceUrl=s3://cold"},
			[]string{"WARNING: remoteStorage.replaceUrl names the current store"},
			nil,
		},
		"a large tail cache": {
			[]string{`broker.config.kaas\.tail\.cache\.bytes=1073741824`, "broker.resources.limits.memory=1.5G"},
			[]string{"add up to 1056Mi. Brokers reduce them to 715Mi"},
			nil,
		},
		"a tail cache with a unit": {
			[]string{`broker.config.kaas\.tail\.cache\.bytes=1GiB`, "broker.resources.limits.memory=1.5G"},
			[]string{"add up to 1056Mi. Brokers reduce them to 715Mi"},
			nil,
		},
		"teams without NetworkPolicies, and a size without a unit": {
			[]string{"teams[0].namespace=shop", "teams[0].maxBytes=10", "authorization.type=simple", "networkPolicy.trustedNamespaces={*}"},
			[]string{"WARNING: port 8080 of the brokers shows each team", "WARNING: maxBytes of the team shop is only 10 bytes."},
			nil,
		},
		"teams with NetworkPolicies": {
			[]string{"teams[0].namespace=shop", "teams[0].maxBytes=10737418240", "authorization.type=simple", "networkPolicy.enabled=true"},
			nil,
			[]string{"WARNING: port 8080", "WARNING: maxBytes"},
		},
		"no memory limit":    {[]string{"remoteStorage.url=s3://cold", "remoteStorage.cacheSize=2Gi", "broker.resources.limits=null"}, nil, []string{"Brokers reduce them"}},
		"nothing to forward": {[]string{"portForward.enabled=false"}, []string{"kaas-bootstrap.kafka:9092"}, []string{"port-forward"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			arguments := []string{"template", "kaas", chart, "--namespace", "kafka", "--show-only", "templates/notes.yaml"}
			for _, value := range test.values {
				if !strings.HasPrefix(value, "--") {
					arguments = append(arguments, "--set")
				}
				arguments = append(arguments, value)
			}
			output, message, ok := runHelm(t, arguments...)
			if !ok {
				t.Fatal(message)
			}
			var rendered struct{ Notes string }
			if err := yaml.Unmarshal([]byte(output), &rendered); err != nil {
				t.Fatal(err)
			}
			notes := rendered.Notes
			for _, words := range test.says {
				if !strings.Contains(notes, words) {
					t.Errorf("does not say %q:\n%s", words, notes)
				}
			}
			for _, words := range test.hides {
				if strings.Contains(notes, words) {
					t.Errorf("says %q:\n%s", words, notes)
				}
			}
		})
	}
}

func TestLint(t *testing.T) {
	t.Parallel()
	if output, _, ok := runHelm(t, "lint", "--strict", chartDir); !ok {
		t.Error(output)
	}
}

// A release's name is in its resources' names, with "kaas" added where it is not there already.
func TestNames(t *testing.T) {
	for release, want := range map[string]string{"kaas": "kaas", "orders": "orders-kaas", "kaas-eu": "kaas-eu"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			output, message, ok := runHelm(t, "template", release, chartDir)
			if !ok {
				t.Fatal(message)
			}
			found := parse(t, output)
			for _, key := range []string{"StatefulSet/" + want, "Service/" + want + "-bootstrap", "PersistentVolumeClaim/" + want + "-data"} {
				if _, ok := found[key]; !ok {
					t.Errorf("no %s", key)
				}
			}
		})
	}
}
