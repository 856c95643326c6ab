package cli_test

import (
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

// nowhere returns the address of a server that closes every connection.
func nowhere(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
		}
	}()
	return listener.Addr().String()
}

func TestScenarios(t *testing.T) {
	t.Parallel()
	var options []brokertest.Option
	for key, value := range clitest.BrokerSettings() {
		options = append(options, brokertest.Config(key, value))
	}
	clitest.RunScenarios(t, brokertest.Start(t, options...).Addr())
}

func TestConsumerGroup(t *testing.T) {
	t.Parallel()
	clitest.RunConsumerGroup(t, brokertest.Start(t, brokertest.Config("group.consumer.assignment.interval.ms", "0")).Addr())
}

func TestWrongUsage(t *testing.T) {
	sh := clitest.NewShell(t, nowhere(t))
	for line, want := range map[string]string{
		"produse":                         "did you mean kaas produce?",
		"produse --topic a --help":        "did you mean kaas produce?",
		"help produse":                    "did you mean kaas produce?",
		"topics lsit":                     "did you mean kaas topics list?",
		"topics craete a --partitions 2":  "did you mean kaas topics create?",
		"topics remove a":                 "did you mean kaas topics delete?",
		"users lst":                       "did you mean kaas users list?",
		"volumes drian old":               "did you mean kaas volumes drain?",
		"topics delete a --dryrun":        "did you mean --dry-run?",
		"produce -topic orders hello":     "-topic needs two dashes",
		"topics --dry-run delete a":       "see kaas topics",
		"topics delete":                   "which topic?",
		"topics describe ''":              "which topic?",
		"topics alter a":                  "nothing to change",
		"topics alter a -p 4294967299":    "--partitions",
		"topics create a -c retention.ms": "want KEY=VALUE",
		"topics restore a --id 7":         "--id 7",
		"groups reset-offsets a":          "--to is missing",
		"groups reset-offsets a --to 1dd": "want earliest",
		"config set -t a -t b x=1":        "--topic is repeated",
		"config -t a unset -t b x":        "--topic is repeated",
		"config -t a -t b":                "--topic is repeated",
		"config --broker 1 --broker 2":    "--broker is repeated",
		"groups describe g -t a -t b":     "--topic is repeated",
		"acls list -g a -g b":             "--group is repeated",
		"quotas delete --user a --user b": "--user is repeated",
		"groups reset-offsets a --to=-1h": "want earliest",
		"acls delete ada":                 "which ACLs?",
		"quotas delete":                   "whose quota?",
		"quotas set --user a x=NaN":       "above 0",
		"config set -t '' retention.ms=1": "--topic is empty",
		"config set --broker '' a=1":      "want a broker's id",
		"config describe -t a --broker 1": "exclude each other",
		"mirror create a":                 "--source-config is missing",
		"mirror create a --topics *":      "want a regular expression",
		"mirror alter a --topics b,c":     "separate names with |",
		"mirror alter a":                  "nothing to change",
		"mirror promote a":                "which topics?",
		"mirror promote a *":              "which topics?",
		"mirror promote a b --all":        "exclude each other",
		"mirror resync --empty":           "which mirror?",
		"status -o yaml":                  "want text or json",
		"completion csh":                  "want bash",
		"-o json":                         "needs a command",
	} {
		sh.Expect(line, 2, want, "--help")
	}
	sh.Expect("acls create user:bob --allow 'read topic a'", 2, "write User:bob")
	sh.Expect("acls create system:serviceaccount:shop:web --deny 'read topic payroll'", 2, "write User:system:serviceaccount:shop:web")
}

func TestOfflineCommands(t *testing.T) {
	sh := clitest.NewShell(t, nowhere(t))
	sh.Expect("version", 0, "kaas v1.2.3")
	sh.Expect("version -o json", 0, `"version": "v1.2.3"`)
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		sh.Expect("completion "+shell, 0, "__complete")
	}
	for _, line := range []string{"produce -h", "produce -help", "help produce"} {
		sh.Expect(line, 0, "Usage: kaas produce")
	}
	sh.Expect("__complete to", 0, "topics")
	if r := sh.Expect("__complete topics describe ''", 0); r.Stdout != ":4\n" {
		t.Errorf("without a broker, the completions are %q", r.Stdout)
	}
}

func TestTree(t *testing.T) {
	shorthands := map[string]string{"b": "bootstrap-server", "t": "topic", "o": "output", "g": "group"}
	readOnly := " list describe check produce consume status doctor version completion check-storage export diff "
	offline := " move-cluster-dir repair-volumes verify "
	sh := clitest.NewShell(t, nowhere(t))
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		sh.Expect(strings.TrimPrefix(cmd.CommandPath(), "kaas ")+" --help", 0, "Usage: "+cmd.CommandPath())
		cmd.InitDefaultHelpFlag()
		for short, long := range shorthands {
			if cmd.Flags().ShorthandLookup(short) != cmd.Flags().Lookup(long) {
				t.Errorf("%s: -%s is not --%s", cmd.CommandPath(), short, long)
			}
		}
		// The first two write only to empty directories, and the third passes its flags to restic.
		exempt := slices.Contains([]string{"kaas snapshots restore", "kaas init", "kaas backups restic"}, cmd.CommandPath())
		if !cmd.HasSubCommands() && !exempt && !strings.Contains(readOnly+offline, " "+cmd.Name()+" ") && cmd.Flag("dry-run") == nil {
			t.Errorf("%s has no --dry-run", cmd.CommandPath())
		}
		for _, verb := range cmd.Commands() {
			visit(verb)
		}
	}
	for _, cmd := range cli.NewCommand().Commands() {
		if !strings.Contains(config.Usage(), "       "+cmd.CommandPath()+" ") {
			t.Errorf("kaas --help does not list %s", cmd.Name())
		}
		visit(cmd)
	}
}

func TestFlagBeforeTheCommandWinsOverTheEnvironment(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t)
	broker.CreateTopic("orders", 1, nil)
	if !cli.Handles([]string{"-b", broker.Addr(), "topics"}) || cli.Handles([]string{"--data-dir", "topics"}) {
		t.Error("Handles confuses the flags of a client and of a broker")
	}
	sh := clitest.NewShell(t, nowhere(t))
	sh.Await("-b "+broker.Addr()+" topics list", 0, "orders")
	sh.Await("__complete consume -b "+broker.Addr()+" -t ''", 0, "orders :4")
	sh.Expect("status", 1, "cannot ask the Kafka at")
}

func TestNamesStayText(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create orders", 0)
	sh.Await("topics describe orders", 0)
	const odd = "'a\x1b[2J\nb\tc\u202e'"
	for _, group := range []string{odd, "'$(date)'", "'_activeHelp_ hi'", "plain"} {
		sh.Expect("groups reset-offsets "+group+" -t orders --to 0", 0)
	}
	for _, line := range []string{"groups list", "groups list -o json", "groups describe " + odd, "groups delete --dry-run " + odd} {
		if r := sh.Expect(line, 0, `[2J\nb\tc\u202e`); strings.ContainsAny(r.Stdout+r.Stderr, "\x1b\t\u202e") {
			t.Errorf("%q prints %q", line, r.Stdout)
		}
	}
	if r := sh.Await("__complete groups describe ''", 0, "plain"); r.Stdout != "plain\n:4\n" {
		t.Errorf("the completions are %q", r.Stdout)
	}
}

func TestStatusOfAHealthyBroker(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t)
	sh := clitest.NewShell(t, broker.Addr())
	sh.Await("status", 0, "default 0 0 B", "No problems.")
}
