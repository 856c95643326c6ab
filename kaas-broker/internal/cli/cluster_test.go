package cli_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

// withDefault returns a function that runs a line, and for which the default address leads to local.
func withDefault(local string) func(line, stdin string, environ ...string) clitest.Result {
	return func(line, stdin string, environ ...string) clitest.Result {
		var stdout, stderr strings.Builder
		code := cli.Run(strings.Fields(line), cli.Process{
			Environ: environ, Stdin: strings.NewReader(stdin), Stdout: &stdout, Stderr: &stderr,
			Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
				if address == "localhost:9092" {
					address = local
				}
				return new(net.Dialer).DialContext(ctx, network, address)
			},
		})
		return clitest.Result{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
	}
}

func TestCommandsWorkOnTheNamedCluster(t *testing.T) {
	t.Parallel()
	local, named := brokertest.Start(t), brokertest.Start(t)
	local.CreateTopic("of-local", 1, nil)
	named.CreateTopic("of-named", 1, nil)
	clitest.NewShell(t, local.Addr()).Await("topics", 0, "of-local")
	clitest.NewShell(t, named.Addr()).Await("topics", 0, "of-named")
	run, servers := withDefault(local.Addr()), "bootstrap.servers="+named.Addr()
	file := write(t, servers)
	const stdin, variable = "--command-config -", "KAAS_BOOTSTRAP_SERVER="
	for name, test := range map[string]struct {
		flags, stdin, environ string
		code                  int
		want                  string
	}{
		"nothing":                {"", "", "", 0, "of-local"},
		"file":                   {"--command-config " + file, "", "", 0, "of-named"},
		"file of a variable":     {"", "", "KAAS_COMMAND_CONFIG=" + file, 0, "of-named"},
		"standard input":         {stdin, servers, "", 0, "of-named"},
		"librdkafka":             {stdin, "metadata.broker.list = PLAINTEXT://" + named.Addr() + ", \r\n", "", 0, "of-named"},
		"provider":               {stdin, "config.providers=env\nbootstrap.servers=${env:B}", "B=" + named.Addr(), 0, "of-named"},
		"in a pod":               {stdin, servers, "KAAS_DEFAULT_CONNECTION=broken", 0, "of-named"},
		"flag wins":              {stdin + " -b " + local.Addr(), servers, "", 0, "of-local"},
		"flag and a template":    {stdin + " -b " + local.Addr(), "bootstrap.servers=${B}", "", 0, "of-local"},
		"variables contradict":   {"", "", "KAAS_COMMAND_CONFIG=" + file + " " + variable + local.Addr(), 2, "choose one with --bootstrap-server"},
		"controllers":            {stdin, "bootstrap.controllers=" + named.Addr(), "", 1, "bootstrap.controllers is not read"},
		"variable agrees":        {stdin, servers + ",other:9092", variable + named.Addr(), 0, "of-named"},
		"variable contradicts":   {stdin, servers, variable + local.Addr(), 2, "choose one with --bootstrap-server"},
		"file without servers":   {stdin, "acks=all", "", 0, "of-local"},
		"empty servers":          {stdin, "bootstrap.servers=", "", 1, "bootstrap.servers: want"},
		"template":               {stdin, "bootstrap.servers={{ BROKERS }}", "", 1, "bootstrap.servers: want"},
		"comment after servers":  {stdin, servers + " # production", "", 1, "bootstrap.servers: want"},
		"misspelled key":         {stdin, "bootstrap.server=" + named.Addr(), "", 1, "bootstrap.server is not read"},
		"key of Spring":          {stdin, "spring.kafka.bootstrap-servers=" + named.Addr(), "", 1, "is not read"},
		"misspelled variable":    {"", "", "KAAS_BOOTSTRAP_SERVERS=" + named.Addr(), 2, "is not read"},
		"unset shell variable":   {"--command-config=", "", "", 2, "--command-config is empty"},
		"failed command in pipe": {stdin, "", "", 2, "names no cluster"},
		"empty file":             {"--command-config " + write(t, ""), "", "", 2, "names no cluster"},
		"quotes":                 {stdin, `security.protocol="SSL"`, "", 1, "quotes and comments are part"},
	} {
		if r := run("topics list "+test.flags, test.stdin, strings.Fields(test.environ)...); !r.Matches(test.code, []string{test.want, "!working on"}) {
			t.Errorf("%s: %+v", name, r)
		}
	}

	working := "working on the cluster at " + named.Addr()
	for _, step := range [][2]string{
		{"produce -t of-named hello", "!no effect"},
		{"consume -t of-named -e", "hello"},
		{"__complete topics describe", "of-named"},
		{"users list", "!working on"},
		{"volumes", "!working on"},
		{"users add ada", working},
		{"apply -f " + write(t, "{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: new}}"), working},
		{"topics delete of-named --dry-run", working},
		{"topics delete of-named", working},
	} {
		line := step[0] + " --command-config " + file
		if strings.HasPrefix(line, "__complete") {
			line += " of"
		}
		if r := run(line, ""); !r.Matches(0, step[1:]) || strings.Count(r.Stderr, working) > 1 {
			t.Errorf("%s: %+v", line, r)
		}
	}
	if r := run("users add bob -o properties --command-config "+file, ""); !strings.Contains(r.Stdout, servers) {
		t.Errorf("the file of a new user names no cluster: %+v", r)
	}
	if r := run("mirror push --dry-run --target-config -", servers); !r.Matches(0, []string{working, "!at localhost"}) {
		t.Errorf("mirror push: %+v", r)
	}
}

func TestStandardInputIsReadOnce(t *testing.T) {
	sh := clitest.NewShell(t, nowhere(t))
	sh.Stdin = "acks=all"
	for _, line := range []string{"produce -t t", "produce -t t -", "produce -t t --file -", "apply -f -", "users add ada --password-file -"} {
		sh.Expect(line+" --command-config -", 2, "cannot both", "standard input")
	}
}

func TestErrorsQuoteNoSecret(t *testing.T) {
	sh := clitest.NewShell(t, nowhere(t))
	const key = "-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----"
	file := func(text string) string { return fmt.Sprintf("topics --command-config '%s'", write(t, text)) }
	for line, code := range map[string]int{
		"topics -b SASL_SSL://ada:hunter2@host:9092":                                          1,
		"topics -Xsasl.password=hunter2":                                                      2,
		"users add ada -phunter2":                                                             2,
		"topics list sasl.password=hunter2":                                                   2,
		"config set --broker 1 ssl.key.password= hunter2":                                     2,
		"topics --command-config 'a=b\nsasl.password=hunter2'":                                1,
		file("ssl.keystore.key=" + key):                                                       1,
		file("security.protocol=SSL sasl.password=hunter2"):                                   1,
		file("security.protocol=SASL_SSL\nsasl.mechanism=hunter2"):                            1,
		file("bootstrap.servers=ada:hunter2@host:9092"):                                       1,
		file("security.protocol=SSL\nssl.key.location=" + strings.ReplaceAll(key, "\n", " ")): 1,
	} {
		sh.Expect(line, code, "!hunter2")
	}
}
