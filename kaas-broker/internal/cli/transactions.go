package cli

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func transactionsCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "transactions", Aliases: []string{"txn"}, Short: "List, describe and abort transactions",
		Example: `Find the open transaction that holds back read_committed consumers, and end it:
  kaas transactions list --open
  kaas transactions describe payments-1
  kaas transactions abort payments-1`,
	}
	c := newConnection(cmd, p)
	defaultVerb(cmd, listTransactions(c))
	cmd.AddCommand(abortTransactions(c), &cobra.Command{
		Use: "describe ID...", Short: "Show the state, start and partitions of transactional ids", SuggestFor: []string{"show", "get"},
		Args: someNames("transactional id"), ValidArgsFunction: c.complete((*admin.Client).TransactionalIDs),
		RunE: func(cmd *cobra.Command, ids []string) error {
			return run(cmd, c, "transactions", writeTransactions, func(ctx context.Context, client *admin.Client) ([]admin.Transaction, error) {
				return client.DescribeTransactions(ctx, ids), nil
			})
		},
	})
	return cmd
}

func listTransactions(c *connection) *cobra.Command {
	var open bool
	cmd := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List transactional ids (the default)", Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return run(cmd, c, "transactions", writeTransactionList, func(ctx context.Context, client *admin.Client) ([]admin.TransactionSummary, error) {
				return client.ListTransactions(ctx, open)
			})
		},
	}
	cmd.Flags().BoolVar(&open, "open", false, "list only transactions that are ongoing, or being committed or aborted")
	return cmd
}

func writeTransactionList(p *page, transactions []admin.TransactionSummary) {
	var rows [][]any
	for _, t := range transactions {
		rows = append(rows, []any{t.ID, t.State, t.ProducerID, t.Coordinator})
	}
	p.table("TRANSACTIONAL-ID STATE PRODUCER-ID COORDINATOR", rows)
}

func writeTransactions(p *page, transactions []admin.Transaction) {
	for _, t := range transactions {
		if p.failed(t.ID, t.Error) {
			continue
		}
		rows := [][]any{
			{"Transactional id:", t.ID},
			{"State:", t.State},
			{"Coordinator:", t.Coordinator},
			{"Producer id:", t.ProducerID},
			{"Producer epoch:", t.ProducerEpoch},
			{"Timeout:", time.Duration(t.TimeoutMillis) * time.Millisecond},
			{"Started:", t.Started},
		}
		for _, topic := range slices.Sorted(maps.Keys(t.Partitions)) {
			rows = append(rows, []any{"Partitions:", topic + ":" + cell(t.Partitions[topic])})
		}
		p.paragraph()
		p.table("", rows)
	}
}

func abortTransactions(c *connection) *cobra.Command {
	var (
		hanging admin.OpenTransaction
		dryRun  bool
	)
	cmd := &cobra.Command{
		Use: "abort ID...", Short: "Abort ongoing transactions, and fence their producers",
		Long: `kaas transactions abort aborts the ongoing transactions of transactional ids, and fences their producers.

With --topic, --partition and --start-offset instead of an id, it aborts a hanging transaction, which no
coordinator knows, in that partition. That needs Read on the topic and ClusterAction on the cluster.`,
		ValidArgsFunction: c.complete((*admin.Client).TransactionalIDs),
	}
	flags := cmd.Flags()
	flags.StringVarP(&hanging.Topic, "topic", "t", "", "the hanging transaction is in `TOPIC`")
	flags.Int32Var(&hanging.Partition, "partition", 0, "the hanging transaction is in partition `N`")
	flags.Int64Var(&hanging.StartOffset, "start-offset", 0, "the hanging transaction begins at `OFFSET`")
	addDryRun(flags, &dryRun)
	completeFlag(cmd, "topic", c.complete((*admin.Client).TopicNames))
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		given := []bool{flags.Changed("topic"), flags.Changed("partition"), flags.Changed("start-offset")}
		byOffset := slices.Contains(given, true)
		if byOffset && (len(ids) > 0 || slices.Contains(given, false) || hanging.StartOffset < 0) {
			return usagef("write either transactional ids, or all of --topic, --partition and a --start-offset from 0 on")
		}
		if err := someNames("transactional id")(cmd, ids); err != nil && !byOffset {
			return err
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			if byOffset {
				return []admin.Outcome{client.AbortHanging(ctx, hanging, dryRun)}, nil
			}
			return client.AbortTransactions(ctx, ids, dryRun), nil
		})
	}
	return cmd
}
