//go:build unix

package command

import (
	"encoding/json"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

const serverVariable = "KAAS_BOOTSTRAP_SERVER"

// call runs a subcommand against a broker and expects an exit code.
func call(t *testing.T, server string, code int, input string, arguments ...string) (stdout, stderr string) {
	t.Helper()
	var out, problems strings.Builder
	environ := []string{serverVariable + "=" + server}
	if got := Main(arguments, environ, strings.NewReader(input), &out, &problems, nil); got != code {
		t.Errorf("kaas %s: exit code %d, want %d\n%s", strings.Join(arguments, " "), got, code, &problems)
	}
	return out.String(), problems.String()
}

func TestProduceAndConsume(t *testing.T) {
	server := brokertest.Start(t).Addr()
	_, said := call(t, server, exitOK, "", "produce", "--topic", "greetings", "hello", "world")
	mention(t, "standard error", said, []string{"2 records written to greetings"})
	_, said = call(t, server, exitOK, "first line\r\n\nlast line", "produce", "--topic", "greetings")
	mention(t, "standard error", said, []string{"3 records written to greetings"})
	_, said = call(t, server, exitOK, "", "produce", "--topic", "greetings")
	mention(t, "standard error", said, []string{"standard input is empty"})

	for name, test := range map[string]struct {
		arguments []string
		want      string
	}{
		"until the bound":       {[]string{"--from-beginning", "--max-messages", "2"}, "hello\nworld\n"},
		"until nothing comes":   {[]string{"--from-beginning", "--timeout-ms", "500"}, "hello\nworld\nfirst line\n\nlast line\n"},
		"from an offset":        {[]string{"--partition", "0", "--offset", "4", "--max-messages", "1", "--property", "print.offset=true"}, "Offset:4\tlast line\n"},
		"from now on":           {[]string{"--timeout-ms", "1"}, ""},
		"a partition's new end": {[]string{"--partition", "0", "--timeout-ms", "1"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			read, _ := call(t, server, exitOK, "", append([]string{"consume", "--topic", "greetings"}, test.arguments...)...)
			if read != test.want {
				t.Errorf("read %q, want %q", read, test.want)
			}
		})
	}
}

func TestKeysAndHeaders(t *testing.T) {
	server := brokertest.Start(t).Addr()
	call(t, server, exitOK, "ada:countess:of Lovelace\n:nobody\n", "produce", "--topic", "people", "--header", "source=a=b",
		"--property", "parse.key=true", "--property", "key.separator=:")
	_, said := call(t, server, exitFailed, "alan:mathematician\ngrace\n", "produce", "--topic", "people", "--property", "parse.key=true", "--property", "key.separator=:")
	mention(t, "standard error", said, []string{`line 2 has no ":"`, `"grace"`, "1 record written"})
	read, _ := call(t, server, exitOK, "", "consume", "--topic", "people", "--from-beginning", "--max-messages", "3",
		"--property", "print.key=true", "--property", "key.separator=|", "--property", "print.headers=true", "--property", "print.partition=true")
	if want := "Partition:0|source:a=b|ada|countess:of Lovelace\nPartition:0|source:a=b||nobody\nPartition:0|NO_HEADERS|alan|mathematician\n"; read != want {
		t.Errorf("read %q, want %q", read, want)
	}
}

func TestConsumeJSON(t *testing.T) {
	server := brokertest.Start(t).Addr()
	call(t, server, exitOK, "<a>\n\xff\xfe\n", "produce", "--topic", "odd", "--header", "h=\xff")
	read, _ := call(t, server, exitOK, "", "consume", "--topic", "odd", "--from-beginning", "--max-messages", "2", "--format", "json")
	lines := strings.Split(strings.TrimSpace(read), "\n")
	if len(lines) != 2 {
		t.Fatalf("%d lines: %s", len(lines), read)
	}
	mention(t, "text", lines[0], []string{`"topic":"odd","partition":0,"offset":0,`, `"key":null,"value":"<a>"`, `"headers":[{"key":"h","valueBase64":"/w=="}]`})
	var second map[string]any
	if err := json.Unmarshal([]byte(lines[1]), &second); err != nil {
		t.Fatal(err)
	}
	if _, has := second["value"]; has || second["valueBase64"] != "//4=" {
		t.Errorf("bytes are shown as %s", lines[1])
	}
}

func TestGroupGoesOnWhereItHasEnded(t *testing.T) {
	server := brokertest.Start(t).Addr()
	call(t, server, exitOK, "", "produce", "--topic", "greetings", "1", "2", "3")
	var all []string
	for range 3 {
		read, _ := call(t, server, exitOK, "", "consume", "--topic", "greetings", "--group", "readers", "--from-beginning", "--max-messages", "1")
		all = append(all, strings.TrimSpace(read))
	}
	if !slices.Equal(all, []string{"1", "2", "3"}) {
		t.Errorf("the group has read %q", all)
	}
}

func TestMinMessages(t *testing.T) {
	server := brokertest.Start(t).Addr()
	call(t, server, exitOK, "", "produce", "--topic", "greetings", "hello")
	arguments := []string{"consume", "--topic", "greetings", "--from-beginning", "--timeout-ms", "500", "--min-messages"}
	call(t, server, exitOK, "", append(arguments, "1")...)
	_, said := call(t, server, exitFailed, "", append(arguments, "2")...)
	mention(t, "standard error", said, []string{"1 record read from greetings", "--min-messages wants 2"})
}

// Common mistakes of new users, and the advice that they get.
func TestConsoleSaysWhatToDo(t *testing.T) {
	const nowhere = "127.0.0.1:1"
	plain := brokertest.Start(t).Addr()
	unreachable := brokertest.Start(t, brokertest.Config("advertised.listeners", "PLAINTEXT://"+nowhere)).Addr()
	noTopics := brokertest.Start(t, brokertest.Config("auto.create.topics.enable", "false")).Addr()
	brokerWithTopic := brokertest.Start(t)
	brokerWithTopic.CreateTopic("orders", 2, nil)
	for name, test := range map[string]struct {
		server    string
		arguments []string
		want      []string
	}{
		"no broker":                     {nowhere, []string{"produce", "--topic", "a", "x"}, []string{"no Kafka broker answers at " + nowhere, "refused", "--bootstrap-server", "gave up after 2s", "waiting: "}},
		"no broker to read from":        {nowhere, []string{"consume", "--topic", "a"}, []string{"no Kafka broker answers at " + nowhere}},
		"advertised address":            {unreachable, []string{"produce", "--topic", "a", "x"}, []string{"does not answer at " + nowhere, "--advertised-listeners"}},
		"unknown topic":                 {plain, []string{"consume", "--topic", "a"}, []string{"there is no topic a", "kaas produce --topic a hello"}},
		"topics are not made":           {noTopics, []string{"produce", "--topic", "a", "x"}, []string{"there is no topic a", "auto.create.topics.enable=false", "kaas topics create"}},
		"no such partition":             {brokerWithTopic.Addr(), []string{"consume", "--topic", "orders", "--partition", "2"}, []string{"no partition 2", "2 are counted from 0"}},
		"a name that no topic can have": {plain, []string{"produce", "--topic", "a b", "x"}, []string{`"a b" cannot be a topic's name`}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, said := call(t, test.server, exitFailed, "", slices.Insert(test.arguments, 1, "--timeout", "2s")...)
			mention(t, "standard error", said, test.want)
		})
	}
}

// A broker that comes up late is waited for.
func TestProduceWaitsForTheCluster(t *testing.T) {
	broker := brokertest.Start(t)
	refused := broker.Intercept(int16(kmsg.Metadata), 2, brokertest.Fail(kerr.LeaderNotAvailable.Code))
	_, said := call(t, broker.Addr(), exitOK, "", "produce", "--topic", "greetings", "hello")
	mention(t, "standard error", said, []string{"1 record written"})
	if strings.Contains(said, "waiting") {
		t.Errorf("what passes at once is mentioned: %s", said)
	}
	if refused.Hits() != 2 {
		t.Errorf("%d requests were refused, want 2", refused.Hits())
	}
}

// A broker that takes records and does not answer makes the program time out.
func TestProduceGivesUp(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	_, said := call(t, silent.Addr().String(), exitFailed, "", "produce", "--topic", "greetings", "--timeout", "1s", "hello")
	mention(t, "standard error", said, []string{"no answer", "0 records written"})

	broker := brokertest.Start(t)
	broker.Intercept(int16(kmsg.Produce), -1, brokertest.Fail(kerr.NotEnoughReplicas.Code))
	_, said = call(t, broker.Addr(), exitFailed, "", "produce", "--topic", "greetings", "--timeout", "1s", "hello")
	mention(t, "standard error", said, []string{"the brokers acknowledge nothing for 1s", "0 records written"})
}

func TestConsoleUsage(t *testing.T) {
	for name, test := range map[string]struct {
		arguments []string
		want      string
	}{
		"no topic to write to":      {[]string{"produce", "hello"}, "write --topic NAME"},
		"no topic to read":          {[]string{"consume"}, "write --topic NAME"},
		"topic without flag":        {[]string{"consume", "greetings"}, "--topic"},
		"unknown flag":              {[]string{"produce", "--topics", "a"}, "--topics"},
		"header":                    {[]string{"produce", "--topic", "a", "--header", "b"}, "want KEY=VALUE"},
		"unknown property":          {[]string{"produce", "--topic", "a", "--property", "parse.keys=true"}, "want one of parse.key, key.separator"},
		"separator without keys":    {[]string{"produce", "--topic", "a", "--property", "key.separator=:"}, "parse.key=true"},
		"no switch":                 {[]string{"consume", "--topic", "a", "--property", "print.key=maybe"}, "want true or false"},
		"zero timeout":              {[]string{"produce", "--topic", "a", "--timeout", "0"}, "--timeout"},
		"offset without partition":  {[]string{"consume", "--topic", "a", "--offset", "1"}, "--partition"},
		"offset":                    {[]string{"consume", "--topic", "a", "--partition", "0", "--offset", "first"}, "earliest or latest"},
		"two starts":                {[]string{"consume", "--topic", "a", "--partition", "0", "--offset", "1", "--from-beginning"}, "exclude each other"},
		"two kinds of group":        {[]string{"consume", "--topic", "a", "--share-group", "b", "--group", "b"}, "--share-group excludes --group"},
		"start of a share group":    {[]string{"consume", "--topic", "a", "--share-group", "b", "--from-beginning"}, "kaas groups reset-offsets"},
		"partition of a group":      {[]string{"consume", "--topic", "a", "--partition", "0", "--group", "b"}, "exclude each other"},
		"partition below 0":         {[]string{"consume", "--topic", "a", "--partition", "-1"}, "counted from 0"},
		"format":                    {[]string{"consume", "--topic", "a", "--format", "xml"}, "want text, json or raw"},
		"properties of the objects": {[]string{"consume", "--topic", "a", "--format", "json", "--property", "print.key=true"}, "prints everything"},
		"negative bound":            {[]string{"consume", "--topic", "a", "--max-messages", "-1"}, "negative"},
	} {
		t.Run(name, func(t *testing.T) {
			_, said := call(t, "127.0.0.1:1", exitUsage, "", test.arguments...)
			mention(t, "standard error", said, []string{test.want, "see kaas " + test.arguments[0] + " --help"})
		})
	}
	for _, word := range []string{"produce", "consume"} {
		help, _ := call(t, "", exitOK, "", word, "--help")
		mention(t, "help", help, []string{"Usage: kaas " + word, "kubectl exec", "--bootstrap-server HOST:PORT", serverVariable, "(default localhost:9092)", "Exit codes"})
	}
}
