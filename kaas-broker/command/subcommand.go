package command

import (
	"context"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-broker/internal/clientconfig"
)

// Words behind kaas that do something else than start a broker.
const (
	commandApply   = "apply"
	commandProduce = "produce"
	commandConsume = "consume"
	commandUsers   = "users"
	commandVolumes = "volumes"

	commandMoveClusterDir = "move-cluster-dir"
	commandCheckStorage   = "check-storage"
	commandRepairVolumes  = "repair-volumes"
)

// subcommands run what each word stands for; args are those behind the word.
func subcommands() map[string]func(args, environ []string, stdin io.Reader, stdout, stderr io.Writer) (code int) {
	return map[string]func(args, environ []string, stdin io.Reader, stdout, stderr io.Writer) int{
		commandApply: runApply, commandProduce: runProduce, commandConsume: runConsume, commandUsers: runUsers, commandVolumes: runVolumes,
		commandMoveClusterDir: runMoveClusterDir, commandCheckStorage: runCheckStorage, commandRepairVolumes: runRepairVolumes,
	}
}

// Formats of --output and --format.
const (
	formatText = "text"
	formatJSON = "json"
)

const (
	// defaultServer is where kaas listens by default.
	defaultServer = "localhost:9092"
	// serverVariable names other bootstrap servers for all subcommands.
	serverVariable = "KAAS_BOOTSTRAP_SERVER"
)

// newFlagSet returns the flags of a subcommand without any output of its own.
func newFlagSet(word string) *pflag.FlagSet {
	flags := pflag.NewFlagSet("kaas "+word, pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.Usage = func() {}
	flags.SortFlags = false
	return flags
}

// addCluster adds the flags that say which Kafka to talk to, and returns the file of
// --command-config.
func addCluster(flags *pflag.FlagSet, environ []string, servers *[]string) *clientconfig.File {
	server := defaultServer
	for _, entry := range environ {
		if value, is := strings.CutPrefix(entry, serverVariable+"="); is && value != "" {
			server = value
		}
	}
	flags.StringSliceVar(servers, "bootstrap-server", strings.Split(server, ","), "begin with the Kafka broker at `HOST:PORT`; also "+serverVariable)
	flags.Lookup("bootstrap-server").DefValue = server // without the brackets of a list
	file := &clientconfig.File{Environ: environ}
	flags.StringVar(&file.Path, "command-config", "", "connect as `FILE` says, which holds Kafka's client properties: security.protocol, ssl.*, sasl.*")
	return file
}

// addAdministered is addCluster for subcommands of administrators.
func addAdministered(flags *pflag.FlagSet, environ []string, cluster *clientconfig.Cluster) {
	cluster.ClientConfig = addCluster(flags, environ, &cluster.Servers)
	flags.StringVar(&cluster.DataDir, "data-dir", "", "log in to kaas as an administrator, which its data in `DIR` allows, without a password")
}

// flagUsages lists flags. Nobody needs to be told that a switch can be given a value.
func flagUsages(flags *pflag.FlagSet) string {
	const switchValue = "[=true|false]"
	return strings.ReplaceAll(flags.FlagUsages(), switchValue, strings.Repeat(" ", len(switchValue)))
}

// interruptible returns a context that the first SIGINT or SIGTERM ends. A second one ends the
// process.
func interruptible() (ctx context.Context, stop context.CancelFunc) {
	ctx, stop = signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}
