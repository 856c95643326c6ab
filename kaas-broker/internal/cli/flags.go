package cli

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/secrets"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// The flags in this file mean the same in every command that has them.

// Formats of --output.
const (
	formatText = "text"
	formatJSON = "json"
	formatYAML = "yaml"
)

const (
	// defaultServer is where kaas listens by default.
	defaultServer = "localhost:9092"
	// defaultTimeout is somewhat longer than a cluster needs to start.
	defaultTimeout = 30 * time.Second
	// startTimeout is how long a starting broker may refuse connections, unless --timeout is given.
	// A wrong address takes that long to fail.
	startTimeout = 5 * time.Second

	flagServer     = "bootstrap-server"
	flagClientFile = "command-config"

	serverVariable = "KAAS_BOOTSTRAP_SERVER"
	fileVariable   = "KAAS_COMMAND_CONFIG"
)

// addCluster adds the flags that say which Kafka to talk to, and returns the file of
// --command-config.
func addCluster(flags *pflag.FlagSet, p *Process, servers *[]string) *clientconfig.File {
	server := cmp.Or(p.variable(serverVariable), defaultServer)
	flags.StringSliceVarP(servers, flagServer, "b", strings.Split(server, ","),
		"connect to the Kafka broker at `HOST:PORT`; also "+serverVariable+", or bootstrap.servers in --command-config")
	flags.Lookup(flagServer).DefValue = server // without the brackets of a list
	file := &clientconfig.File{Path: p.variable(fileVariable), Stdin: p.Stdin, Environ: p.Environ, Dial: p.Dial}
	flags.Var(&clusterChoice{process: p, servers: servers, file: file}, flagClientFile,
		"read the client properties of Java or librdkafka (bootstrap.servers, security.protocol, ssl.*, sasl.*) from `FILE`, or - for standard input; also "+fileVariable)
	flags.StringVar(&file.DataDir, "data-dir", "", "authenticate to kaas as an administrator, by access to its data in `DIR`, or to its --cluster-dir if it has one")
	return file
}

// addAdministered is addCluster for the commands of administrators.
func addAdministered(flags *pflag.FlagSet, p *Process, cluster *clientconfig.Cluster) {
	cluster.ClientConfig = addCluster(flags, p, &cluster.Servers)
	flags.Lookup(flagClientFile).Value.(*clusterChoice).administered = cluster
	cluster.Notice = func(text string) { p.notice(p.command)(text) }
	cluster.StartTimeout = func() time.Duration {
		if timeout, err := flags.GetDuration("timeout"); err == nil && flags.Changed("timeout") {
			return timeout
		}
		return startTimeout
	}
}

func addOutput(flags *pflag.FlagSet, format *string) {
	flags.StringVarP(format, "output", "o", formatText, "print `FORMAT`: text or json")
}

func addDryRun(flags *pflag.FlagSet, dryRun *bool) {
	flags.BoolVar(dryRun, "dry-run", false, "show what would change, and change nothing")
}

func checkOutput(format string) error {
	if format != formatText && format != formatJSON {
		return usagef("--output %s: want %s or %s", format, formatText, formatJSON)
	}
	return nil
}

func checkTimeout(timeout time.Duration) error {
	if timeout <= 0 {
		return usagef("--timeout %v: want a time above 0, such as 30s", timeout)
	}
	return nil
}

// fileFlags take - for standard input.
var fileFlags = []string{flagClientFile, flagSourceConfig, flagTargetConfig, "password-file", "from-file", "filename", "file"}

// checkStandardInput refuses two flags that read standard input, because the second would find it empty.
func checkStandardInput(cmd *cobra.Command) error {
	readers := slices.DeleteFunc(slices.Clone(fileFlags), func(name string) bool {
		flag := cmd.Flag(name)
		if flag == nil {
			return true
		}
		if list, is := flag.Value.(pflag.SliceValue); is {
			return !slices.Contains(list.GetSlice(), "-")
		}
		return flag.Value.String() != "-"
	})
	if len(readers) > 1 {
		return usagef("--%s and --%s cannot both read standard input", readers[0], readers[1])
	}
	return nil
}

// parsePairs reads arguments of the form KEY=VALUE.
func parsePairs(texts []string) (map[string]string, error) {
	pairs := make(map[string]string, len(texts))
	for i, text := range texts {
		key, value, is := strings.Cut(text, "=")
		if !is || key == "" {
			if slices.ContainsFunc(texts[:i], secrets.Named) { // this may be its value
				return nil, usagef("setting %d: want KEY=VALUE, in quotes if it has spaces", i+1)
			}
			return nil, usagef("%q: want KEY=VALUE", text)
		}
		if _, twice := pairs[key]; twice {
			return nil, usagef("%s is given twice", key)
		}
		pairs[key] = value
	}
	return pairs, nil
}

// verbOf returns a verb that shares the flags and the RunE of its parent, which gets the verb as
// its first argument.
func verbOf(parent *cobra.Command, use, short string) *cobra.Command {
	verb := &cobra.Command{Use: use, Short: short, RunE: func(cmd *cobra.Command, args []string) error {
		return parent.RunE(cmd, append([]string{cmd.Name()}, args...))
	}}
	parent.AddCommand(verb)
	return verb
}
