package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// A command works on the cluster that the first of these names:
//
//  1. --bootstrap-server
//  2. serverVariable
//  3. bootstrap.servers of the client properties
//  4. connectionVariable, if the user has named neither a broker nor credentials
//  5. defaultServer
//
// If the file contradicts serverVariable, either may be meant, so the command
// refuses. It never falls back on the default after a failed attempt to name a cluster.

// misspelledVariables would be ignored in favor of defaultServer.
var misspelledVariables = []string{serverVariable + "S", "KAAS_CLIENT_BOOTSTRAP_SERVERS", "KAAS_CLIENT_BOOTSTRAP_SERVER"}

// clusterChoice is the value of --command-config. Through that flag, code that has only a command
// finds the command's connection settings.
type clusterChoice struct {
	process *Process
	servers *[]string
	file    *clientconfig.File
	// administered is nil for produce and consume.
	administered *clientconfig.Cluster
}

func (c *clusterChoice) String() string { return c.file.Path }

func (*clusterChoice) Type() string { return "string" }

func (c *clusterChoice) Set(path string) error {
	c.file.Path = path
	return nil
}

// choiceOf returns nil for a command that connects to no cluster.
func choiceOf(cmd *cobra.Command) *clusterChoice {
	if flag := cmd.Flag(flagClientFile); flag != nil {
		return flag.Value.(*clusterChoice)
	}
	return nil
}

// useDefaultConnection makes cmd fill in the connection settings that its flags leave open.
func (p *Process) useDefaultConnection(cmd *cobra.Command) {
	choice, next := choiceOf(cmd), cmd.PreRunE
	if choice == nil {
		return
	}
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		timeout, _ := cmd.Flags().GetDuration("timeout") // each such command has it
		if err := cmp.Or(next(cmd, args), checkTimeout(timeout), checkStandardInput(cmd)); err != nil {
			return err
		}
		ctx, stop := p.interruptible()
		defer stop()
		ctx, cancel := context.WithTimeout(ctx, timeout) // the file may be a pipe
		defer cancel()
		choice.announceChanges(cmd)
		return choice.resolve(ctx, cmd)
	}
}

// resolve sets the bootstrap servers, after the flags have been parsed.
func (c *clusterChoice) resolve(ctx context.Context, cmd *cobra.Command) (err error) {
	if err := c.process.usePodConnection(cmd); err != nil {
		return err
	}
	if *c.servers, err = clientconfig.Addresses(*c.servers); err != nil || cmd.Flag(flagServer).Changed {
		return err
	}
	byVariable, fileByFlag := c.process.variable(serverVariable) != "", cmd.Flag(flagClientFile).Changed
	if !byVariable && fileByFlag && c.file.Path == "" {
		return usagef("--%s is empty: name a file, or leave the flag out", flagClientFile)
	}
	var inFile []string
	if c.file.Path != "" {
		if inFile, err = c.file.Servers(ctx); err != nil {
			return err
		}
	}
	switch {
	case byVariable:
		return c.checkAgreement(inFile)
	case len(inFile) > 0:
		*c.servers = inFile
		return nil
	case c.file.IsEmpty(): // as a failed command leaves it, after > or before a pipe
		return usagef("--%s %s is empty, so it names no cluster", flagClientFile, c.file.Path)
	}
	for _, name := range misspelledVariables {
		if c.process.variable(name) != "" {
			return usagef("%s is not read: set %s", name, serverVariable)
		}
	}
	return nil
}

// checkAgreement takes one common broker as the sign of one cluster.
func (c *clusterChoice) checkAgreement(inFile []string) error {
	if len(inFile) == 0 || slices.ContainsFunc(*c.servers, func(server string) bool { return slices.Contains(inFile, server) }) {
		return nil
	}
	return usagef("%s names %s, but %s names %s: choose one with --%s, or unset the variable",
		serverVariable, strings.Join(*c.servers, ","), c.file.Path, strings.Join(inFile, ","), flagServer)
}

// announceChanges makes a command that can change its cluster say which one it has reached, before the
// first change. Such a command has --dry-run, which its listing verbs may inherit. mirror push changes
// only its target.
func (c *clusterChoice) announceChanges(cmd *cobra.Command) {
	lists := cmd.Name() == verbList || cmd.HasSubCommands()
	if c.administered == nil || cmd.Flag("dry-run") == nil || lists || cmd.Flag(flagTargetConfig) != nil {
		return
	}
	c.administered.Connected = sync.OnceFunc(func() { c.administered.Notice(workingOn(*c.servers)) })
}

func workingOn(servers []string) string {
	return "working on the cluster at " + strings.Join(servers, ",")
}
