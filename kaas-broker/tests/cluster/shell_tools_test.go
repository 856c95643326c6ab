package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// shellTools is scripts/kafka-tools.sh with the tools of Kafka 4.3.1.
func shellTools(t *testing.T, tools []string, env ...string) harness.Command {
	t.Helper()
	harness.Binary(t)
	return harness.Command{
		Program: filepath.Join(harness.Root(t), "scripts", "kafka-tools.sh"), Arguments: tools, Timeout: 5 * waitTimeout,
		Env: append([]string{"KAFKA_HOME=" + filepath.Dir(harness.ShellTools(t, harness.Java43)), "COMMAND_CONFIG=", "UPDATE="}, env...),
	}
}

func TestShellToolsOnAWrongAddress(t *testing.T) {
	if testtier.Race() {
		t.Skip("spends its time in the JVM")
	}
	t.Parallel()
	unreachable := "BOOTSTRAP=" + harness.FreeAddress(t)
	for _, c := range []struct {
		name string
		env  []string
		want string
	}{
		{"nothing listens", []string{unreachable}, "cannot create topics at 127.0.0.1:"},
		{"no port", []string{"BOOTSTRAP=127.0.0.1"}, "BOOTSTRAP must be HOST:PORT"},
		{"no such file", []string{unreachable, "COMMAND_CONFIG=" + filepath.Join(t.TempDir(), "none")}, "cannot read COMMAND_CONFIG"},
		{"baseline", []string{unreachable, "UPDATE=1"}, "UPDATE or BOOTSTRAP, not both"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if result := shellTools(t, nil, c.env...).Try(t); result.Status != 2 || result.Output != "" || !strings.Contains(result.Errors, c.want) {
				t.Errorf("got %+v, want %q", result, c.want)
			}
		})
	}
}

// placement matches the JSON fields that change while a new cluster balances its leaders.
var placement = regexp.MustCompile(`"(coordinator|leader|leaderEpoch)": *\d+|"(replicas|isr)": *\[[^]]*]`)

// With BOOTSTRAP, the tools leave a cluster as they found it. The short form runs the scripts that
// have cluster-wide steps to skip.
func TestShellToolsOnAnExistingCluster(t *testing.T) {
	testtier.Nightly(t)
	if testtier.Race() {
		t.Skip("spends its time in the JVM")
	}
	t.Parallel()
	c := harness.StartCluster(t, 3, harness.Options{Overrides: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "auto.create.topics.enable": "false", "num.partitions": "3",
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
	}})
	kaas := func(line string, more ...string) string {
		return harness.Command{Program: harness.Binary(t), Arguments: slices.Concat(strings.Fields(line), more, []string{"--bootstrap-server", c.Bootstrap()})}.Run(t)
	}
	// The second topic has the name of a tool and starts like a run's prefix.
	for _, line := range []string{
		"topics create orders kaas-tools-kafka-topics --config retention.ms=86400000",
		"produce --topic orders 1 2 3",
		"consume --topic orders --group billing --from-beginning --max-messages 2",
		"config set max.connections=4000",
		"quotas set --user ada producer_byte_rate=1000000",
	} {
		kaas(line)
	}
	kaas("acls create ada --allow", "read topic orders")
	snapshot := func() (text string) {
		for _, line := range []string{
			"topics list", "topics describe orders", "groups describe billing", "transactions list",
			"config describe --broker 1", "quotas list", "acls list", "users list",
		} {
			text += kaas(line, "-o", "json")
		}
		return placement.ReplaceAllString(text, "")
	}
	before := snapshot()

	// An application's own properties must not make a tool act as that application.
	properties := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(properties, []byte("security.protocol=\\\n  PLAINTEXT\ngroup.id=billing\ntransactional.id=payments\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	tools := []string{"kafka-acls", "kafka-features", "kafka-producer-perf-test", "kafka-reassign-partitions", "kafka-verifiable-consumer"}
	if testtier.Soaking() {
		tools = nil
	}
	output := shellTools(t, tools, "BOOTSTRAP="+c.Bootstrap(), "COMMAND_CONFIG="+properties).Run(t)
	for _, want := range []string{`skip .* kafka-acls: it changes ACLs`, `pass .* kafka-features: .*\n +skipped: upgrade and downgrade`, `pass .* kafka-verifiable-consumer`} {
		if !regexp.MustCompile(want).MatchString(output) {
			t.Errorf("no %q in:\n%s", want, output)
		}
	}
	if after := snapshot(); after != before {
		t.Errorf("the cluster had\n%s\nand now has\n%s", before, after)
	}
	if groups := kaas("groups list"); strings.Contains(groups, "kaas-tools-") {
		t.Errorf("groups are left:\n%s", groups)
	}
}
