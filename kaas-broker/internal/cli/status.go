package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func statusCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "status", Short: "Show brokers, controller, volumes and problems", SuggestFor: []string{"health", "cluster"},
		Long: `kaas status shows brokers, controller, volumes and problems, on any Kafka.

Problems are a missing controller, brokers that are fenced or do not answer, partitions without a leader or with
replicas out of sync, and volumes that are offline or full. Warnings do not change the exit code.
Against kaas it shows the shared volumes by name, and every problem and warning that the brokers list;
against Apache Kafka, each broker's log directories.

Exit codes: 0 no problems; 1 problems, or no broker answers; 2 wrong usage.`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
	}
	c := newConnection(cmd, p)
	c.diagnoses = true
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		var status admin.Status
		err := run(cmd, c, "", writeStatus, func(ctx context.Context, client *admin.Client) (_ admin.Status, err error) {
			status, err = client.Status(ctx)
			return status, err
		})
		if err == nil && !status.Healthy {
			return exitError(exitFailed)
		}
		return err
	}
	return cmd
}

func writeStatus(p *page, s admin.Status) {
	p.table("", [][]any{{"Cluster:", s.ClusterID}, {"Controller:", s.Controller}, {"Topics:", s.Topics}, {"Partitions:", s.Partitions}})
	p.paragraph()
	writeBrokers(p, s.Brokers)
	var volumes [][]any
	for _, v := range s.Volumes {
		volumes = append(volumes, []any{v.Name, v.Partitions, known(v.Bytes), known(v.FreeBytes), usedShare(v.FreeBytes, v.TotalBytes), v.Path})
	}
	if v := s.ClusterVolume; v != nil {
		volumes = append(volumes, []any{v.Name, 0, known(0), known(v.FreeBytes), usedShare(v.FreeBytes, v.TotalBytes), v.Path})
	}
	if len(volumes) > 0 {
		p.paragraph()
		p.table("VOLUME PARTITIONS SIZE FREE USED PATH", volumes)
	}
	if t := s.Tiered; t != nil {
		p.paragraph()
		p.table("TIERED-PARTITIONS LOCAL REMOTE COPY-LAG", [][]any{{t.Partitions, known(t.LocalBytes), known(t.RemoteBytes), known(t.CopyLagBytes)}})
	}
	if len(s.Snapshots) > 0 {
		p.paragraph()
		writeSnapshots(p, s.Snapshots)
	}
	if !s.LastBackup.IsZero() {
		p.paragraph()
		writeLastBackup(p, s.LastBackup)
	}
	p.paragraph()
	for _, warning := range s.Warnings {
		p.linef("Warning: %s", warning)
	}
	for _, problem := range s.Problems {
		p.linef("Problem: %s", problem)
	}
	if s.AllClear() {
		p.linef("No problems.")
	}
}

func usedShare(freeBytes, totalBytes int64) string {
	if percent := display.UsedPercent(freeBytes, totalBytes); percent >= 0 {
		return fmt.Sprintf("%d%%", percent)
	}
	return "?"
}
