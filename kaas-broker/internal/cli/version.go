package cli

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"
)

// VersionLine is the output of `kaas version` and `kaas --version`.
func VersionLine(version, commit string) string {
	if commit == "" {
		return "kaas " + version
	}
	return "kaas " + version + " (commit " + commit + ")"
}

func versionCommand(p *Process) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use: "version", Short: "Print the version of this program", Args: noArguments,
		RunE: func(*cobra.Command, []string) error {
			if err := checkOutput(output); err != nil {
				return err
			}
			if output == formatJSON {
				return printJSON(p.Stdout, struct {
					Version  string `json:"version"`
					Commit   string `json:"commit,omitempty"`
					Go       string `json:"go"`
					Platform string `json:"platform"`
				}{p.Version, p.Commit, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH})
			}
			_, err := fmt.Fprintln(p.Stdout, VersionLine(p.Version, p.Commit))
			return err
		},
	}
	addOutput(cmd.Flags(), &output)
	completeOutput(cmd)
	return cmd
}
