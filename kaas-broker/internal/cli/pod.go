package cli

import (
	"errors"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// connectionVariable has the flags with which commands reach their cluster by default. The chart
// sets it in the brokers' pods.
const connectionVariable = "KAAS_DEFAULT_CONNECTION"

// usePodConnection applies connectionVariable, unless the user names a broker or credentials:
// such a command must neither run as the cluster owner, nor authenticate as it to another cluster.
func (p *Process) usePodConnection(cmd *cobra.Command) error {
	if cmd.Flag(flagServer).Changed || cmd.Flag(flagClientFile).Changed || clientconfig.InEnvironment(p.Environ) {
		return nil
	}
	for _, name := range append([]string{serverVariable, fileVariable}, misspelledVariables...) {
		if p.variable(name) != "" {
			return nil
		}
	}
	for pair := range slices.Chunk(strings.Fields(p.variable(connectionVariable)), 2) {
		if len(pair) < 2 || !slices.Contains([]string{"--bootstrap-server", "--command-config", "--data-dir"}, pair[0]) {
			return usagef("%s: want --bootstrap-server, --command-config or --data-dir, each with a space and its value", connectionVariable)
		}
		if name := pair[0][2:]; !cmd.Flag(name).Changed {
			if err := cmd.Flags().Set(name, pair[1]); err != nil {
				return usagef("%s: %w", connectionVariable, err)
			}
		}
	}
	return nil
}

// clusterVariable is set in the brokers' pods, and not in the chart's Jobs.
const clusterVariable = "KAAS_CLUSTER_NAME"

// chartJobs say how the chart runs the commands that need stopped brokers, or restic.
var chartJobs = map[string]string{
	"kaas repair-volumes":          "set broker.replicaCount=0, and then storage.repair=true",
	"kaas rotate-keys":             "set broker.replicaCount=0, and then storage.rotateKeys=true",
	"kaas move-cluster-dir":        "change storage.controlPlane.enabled, and set storage.controlPlane.move=true",
	"kaas snapshots restore":       "install with backup.restore",
	"kaas topics restore --backup": "create the Job that the chart renders with backup.restoreTopics",
	"kaas backups create":          "set backup.schedule, and run kubectl create job backup-now -n NAMESPACE --from cronjob/CLUSTER-backup",
	"kaas backups adopt":           "run kubectl get -n NAMESPACE configmap/CLUSTER-backup -o jsonpath='{.data.adopt}' | kubectl create -f -",
}

// refuseBackupInPod stops a backup that would fail for lack of restic, and so raise an alert.
func (p *Process) refuseBackupInPod(cmd *cobra.Command) {
	if cmd.CommandPath() != "kaas backups create" || p.variable(clusterVariable) == "" {
		return
	}
	if _, err := exec.LookPath("restic"); err != nil {
		cmd.RunE = func(*cobra.Command, []string) error { return errors.New("this image has no restic") }
	}
}

// adviseChartJob follows the error of a command that cannot work in a broker's pod.
func (p *Process) adviseChartJob(cmd *cobra.Command) {
	name := cmd.CommandPath()
	if cmd.Flags().Changed("backup") {
		name += " --backup"
	}
	advice, cluster := chartJobs[name], p.variable(clusterVariable)
	if advice != "" && cluster != "" {
		advice = strings.NewReplacer("CLUSTER", cluster, "NAMESPACE", p.variable("POD_NAMESPACE")).Replace(advice)
		p.notice(cmd)("on Kubernetes, a Job of the chart does this, and not a broker's pod: " + advice)
	}
}
