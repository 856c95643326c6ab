package cli

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// repairTimeout is the default of --timeout: a repair reads the whole log three times.
const repairTimeout = time.Hour

func repairPartitionCommand(p *Process) *cobra.Command {
	var dryRun, all bool
	cmd := &cobra.Command{
		Use: "repair-partition TOPIC PARTITION", Short: "Repair a damaged partition while the cluster runs",
		Long: `Repair a damaged partition while the cluster runs.

The partition's broker reads the whole log, and changes nothing if it is sound. Otherwise the
partition is offline during the repair. Every intact batch keeps its offset, no offset is used
twice, and the damaged bytes are saved. TOPIC is __coordinator for a coordinator partition, and
topic:__coordinator for a topic of that name. The command needs Alter on the cluster.`,
		Example: `See what a repair would lose, and repair:
  kaas repair-partition shop.orders 3 --dry-run
  kaas repair-partition shop.orders 3

Repair each partition that kaas status reports as damaged:
  kaas repair-partition --all`,
		Args: cobra.ArbitraryArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}
	c := newConnection(cmd, p)
	c.timeout, cmd.PersistentFlags().Lookup("timeout").DefValue = repairTimeout, repairTimeout.String()
	addDryRun(cmd.Flags(), &dryRun)
	cmd.Flags().BoolVar(&all, "all", false, "repair each partition that a broker reports as damaged")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if all && len(args) == 0 {
			return run(cmd, c, "", writeRepairs, func(ctx context.Context, client *admin.Client) (admin.Repairs, error) {
				return client.RepairDamaged(ctx, dryRun)
			})
		}
		if all || len(args) != 2 {
			return usagef("give either a topic and a partition, or --all")
		}
		partition, err := strconv.ParseUint(args[1], 10, 31)
		if err != nil {
			return usagef("%q is not the number of a partition", args[1])
		}
		return run(cmd, c, "", writeRepairs, func(ctx context.Context, client *admin.Client) (admin.Repairs, error) {
			return client.RepairPartition(ctx, args[0], int32(partition), dryRun), nil
		})
	}
	return cmd
}

func writeRepairs(p *page, all admin.Repairs) {
	if len(all.Partitions)+len(all.Errors) == 0 {
		p.linef("No broker reports a damaged partition.")
	}
	for _, r := range all.Partitions {
		if name := fmt.Sprintf("%s-%d", r.Topic, r.Partition); !p.failed(name, r.Error) {
			p.paragraph()
			writeRepair(p, name, r)
		}
	}
	for i, t := range all.Hanging {
		if i == 0 {
			p.paragraph()
		}
		p.linef("%s-%d: aborted the hanging transaction of %s", t.Topic, t.Partition, describeTransaction(t))
		p.warnings = append(p.warnings, fmt.Sprintf("%s-%d loses the records of a hanging transaction", t.Topic, t.Partition))
	}
	p.failures = append(p.failures, all.Errors...)
}

func writeRepair(p *page, name string, r admin.Repair) {
	switch {
	case len(r.Findings) == 0:
		p.linef("%s: no damage found, nothing was changed", name)
		return
	case r.Done:
		p.linef("%s: repaired", name)
	default:
		p.linef("%s: would be repaired (dry run)", name)
	}
	warnOfRepair(p, name, r)
	rows := [][]any{{"Directory:", r.Directory + " (volume " + r.Volume + ")"}}
	for _, f := range r.Findings {
		if f.Offset >= 0 {
			f.File += fmt.Sprint(" at byte ", f.Offset)
		}
		rows = append(rows, []any{"Damage:", f.File + ": " + f.What})
	}
	for _, lost := range r.Lost {
		rows = append(rows, []any{"Lost offsets:", fmt.Sprintf("%d to %d", lost.First, lost.Last)})
	}
	if r.EndUnknown {
		rows = append(rows, []any{"Lost offsets:", "possibly some after the last intact record, so the offsets jump"})
	} else if !r.Loses() {
		rows = append(rows, []any{"Lost offsets:", "none"})
	}
	rows = append(rows, []any{"Next offset:", r.NextOffset})
	for _, t := range r.Aborted {
		text := "transaction of " + describeTransaction(t)
		if t.Fenced {
			text += "; its producer is fenced, and needs a restart"
		} else if t.ID == "" {
			text += "; no coordinator lists the producer: restart it if it still runs"
		}
		rows = append(rows, []any{"Aborted:", text})
	}
	for _, t := range r.Committed {
		rows = append(rows, []any{"Incomplete:", "a committed transaction of " + describeTransaction(t) + " may have lost records here"})
	}
	for _, file := range r.Saved {
		rows = append(rows, []any{"Saved bytes:", file})
	}
	p.table("", append(rows, []any{"Next step:", nextStep(r, r.Loses() || len(r.Aborted) > 0)}))
}

func warnOfRepair(p *page, name string, r admin.Repair) {
	var lost int64
	for _, offsets := range r.Lost {
		lost += offsets.Last - offsets.First + 1
	}
	if lost > 0 {
		p.warnings = append(p.warnings, name+" loses the records of "+admin.Counted(lost, "offset"))
	}
	if r.EndUnknown {
		p.warnings = append(p.warnings, name+" may lose records after its last intact one")
	}
	if len(r.Aborted) > 0 {
		p.warnings = append(p.warnings, "the repair of "+name+" aborts "+counted(len(r.Aborted), "transaction"))
	}
	if r.SweepError != "" {
		p.warnings = append(p.warnings, fmt.Sprintf("the broker continues its search for the hanging transactions of %s (%s), and logs those that it aborts", name, r.SweepError))
	}
}

func describeTransaction(t admin.RepairedTransaction) string {
	text := fmt.Sprint("producer ", t.ProducerID)
	if t.FirstOffset >= 0 {
		text += fmt.Sprint(" from offset ", t.FirstOffset)
	}
	if t.ID != "" {
		text += " (transactional id " + t.ID + ")"
	}
	return text
}

func nextStep(r admin.Repair, loses bool) string {
	switch {
	case r.MissingBytes > 0:
		return "free " + display.Bytes(r.MissingBytes) + " more on the volume, and run the command without --dry-run"
	case !r.Done:
		return "run the command without --dry-run, before the broker restarts"
	case !loses:
		return "check the storage"
	case r.Topic == declare.CoordinatorTopic:
		return "restart fenced transactional producers, check the groups' offsets, which may have gone back, and check the storage"
	default:
		return "produce the lost and aborted records again if you can, and check the storage; consumers skip the gaps"
	}
}
