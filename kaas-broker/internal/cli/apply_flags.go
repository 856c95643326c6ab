package cli

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/apply"
)

// applyFlags are the flags of `kaas apply`.
type applyFlags struct {
	apply.Options

	output  string
	timeout time.Duration
}

const manifestsUsage = "read manifests from `FILE`, a folder, or - for standard input; may be repeated"

func (f *applyFlags) add(flags *pflag.FlagSet, p *Process) {
	flags.StringArrayVarP(&f.Paths, "filename", "f", nil, manifestsUsage)
	addAdministered(flags, p, &f.Cluster)
	flags.BoolVar(&f.DryRun, "dry-run", false, "show what would change, validated by the broker, and change nothing")
	addOutput(flags, &f.output)
	flags.DurationVar(&f.timeout, "timeout", time.Minute, "give up after `TIME`")
}

// check validates the command line, and fills in the fields that follow from it.
func (f *applyFlags) check(args []string) error {
	switch {
	case len(args) > 0:
		return fmt.Errorf("unexpected argument %q: each manifest is named with -f", args[0])
	case len(f.Paths) == 0:
		return errors.New("no manifest is named: write -f FILE")
	}
	return cmp.Or(checkOutput(f.output), checkTimeout(f.timeout))
}

const applyHelp = `kaas apply makes topics, users and settings what their manifests say, on any Kafka from version 2.4 on (users: 2.7).

- spec.config is the whole configuration: a key that the topic has and its manifest lacks returns to the broker's default. A retention or cleanup policy stays, with a note, if the default would delete records sooner.
- Partitions can only grow. The replicas of an existing topic stay as they are.
- A user's ACLs and quotas are what the manifest says: others that the user has are removed.
- A ConfigMap, as kaas export prints it, has all dynamic settings of a broker or a group, or all quotas of an entity. Others are removed, except for secrets, min.insync.replicas and the brokers' defaults of retention.
- Nothing else is deleted: a topic without a manifest stays (kaas topics delete deletes), and so does a user.
- Strimzi's KafkaTopic and KafkaUser (kafka.strimzi.io/v1 and v1beta2) are read as they are.
- Nothing is changed unless all manifests are valid and the brokers accept all changes. Only the real run finds that
  they lack the memory for new ACLs or quotas.

Exit codes: 0 all is as the manifests say, or could be (--dry-run); 1 something is wrong with a manifest, a topic, a user, a setting or
the connection; 2 wrong usage.`

const applyExamples = `Write down a topic, in orders.yaml:
  apiVersion: kaas.rs/v1alpha1
  kind: KafkaTopic
  metadata:
    name: orders
  spec:
    partitions: 3
    config:
      retention.ms: 86400000

See what would change, then change it:
  kaas apply -f orders.yaml --dry-run
  kaas apply -f orders.yaml

All manifests of a folder, on another broker:
  kaas apply -f topics/ --bootstrap-server broker.example.com:9092

A broker that requires TLS or authentication, with Kafka's client properties:
  kaas apply -f topics/ --bootstrap-server broker.example.com:9093 --command-config client.properties

A user's ACLs, in ada.yaml; the password is set with kaas users add ada:
  apiVersion: kaas.rs/v1alpha1
  kind: KafkaUser
  metadata:
    name: ada
  spec:
    authorization:
      type: simple
      acls:
        - {resource: {type: topic, name: orders}, operations: [Read, Write]}

Topics that Kubernetes has:
  kubectl get kafkatopics.kaas.rs -o yaml | kaas apply -f -`
