package cli

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/drill"
)

// exitInconclusive keeps a drill that could not test from looking like a pass, or like a loss.
const exitInconclusive = 3

const (
	flagFault           = "fault"
	flagRecoveryTimeout = "recovery-timeout"
	flagMetricsAddress  = "metrics-addr"
)

// drillFlags are the flags of kaas drill.
type drillFlags struct {
	faults         []string
	plan           drill.Plan
	forever        bool
	metricsAddress string
}

func drillCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "drill", Short: "Test whether a live cluster loses anything when a broker fails", SuggestFor: []string{"canary", "chaos"},
		Long: `kaas drill runs clients against a live cluster of any Kafka, fails each broker in turn, and checks that nothing is lost.

It finds lost, repeated, reordered and torn records, reused offsets, and commits that go back. It uses its own
topics and groups, whose names begin with ` + drill.Prefix + `, and removes them. The faults also pause all other clients.

sh runs each --fault with the variables BROKER (the node id), BROKER_HOST and BROKER_PORT. The broker must return
by itself, or through the command. Without --fault, the drill only drains each broker.

--timeout also bounds the wait for a failover after a fault.

Exit codes: 0 passed; 1 a violation; 2 wrong usage; 3 no verdict, as when a fault has failed or moved nothing.`,
		Example: `Delete each pod of the chart, and then freeze each broker with a script:
  kaas drill --fault 'kubectl delete pod kaas-$BROKER --force' --fault './freeze.sh $BROKER'

Run a canary for Prometheus to scrape:
  kaas drill --forever --metrics-addr :9464`,
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
	}
	c := newConnection(cmd, p)
	var f drillFlags
	flags := cmd.Flags()
	flags.StringArrayVar(&f.faults, flagFault, nil, "run the shell `COMMAND` against each broker; may be repeated")
	flags.DurationVar(&f.plan.RecoveryTimeout, flagRecoveryTimeout, 5*time.Minute, "wait at most `TIME` for a fault to end, and then for a healthy cluster")
	flags.BoolVar(&f.forever, "forever", false, "run as a canary, without faults, until interrupted")
	flags.StringVar(&f.metricsAddress, flagMetricsAddress, "localhost:9464", "with --forever, serve /metrics at `HOST:PORT`")
	addDryRun(flags, &f.plan.DryRun)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := cmp.Or(f.check(cmd), checkOutput(c.output), checkTimeout(c.timeout)); err != nil {
			return err
		}
		ctx, stop := p.interruptible()
		defer stop()
		report := f.run(ctx, cmd, c)
		if err := printResult(cmd, c, "", writeDrill, report); err != nil {
			p.notice(cmd)(err.Error())
		}
		if report.Error != "" {
			p.notice(cmd)(report.Error)
		}
		switch report.Verdict {
		case drill.Failed:
			return exitError(exitFailed)
		case drill.Inconclusive:
			return exitError(exitInconclusive)
		default:
			return nil
		}
	}
	return cmd
}

func (f *drillFlags) check(cmd *cobra.Command) error {
	for _, name := range []string{flagFault, flagRecoveryTimeout, "dry-run"} {
		if f.forever && cmd.Flags().Changed(name) {
			return usagef("--forever injects no faults, so it takes no --%s", name)
		}
	}
	_, _, badAddress := net.SplitHostPort(f.metricsAddress)
	switch {
	case badAddress != nil:
		return usagef("--%s %s: want HOST:PORT", flagMetricsAddress, f.metricsAddress)
	case !f.forever && cmd.Flags().Changed(flagMetricsAddress):
		return usagef("--%s needs --forever", flagMetricsAddress)
	case f.plan.RecoveryTimeout <= 0:
		return usagef("--%s %v: want a time above 0, such as 5m", flagRecoveryTimeout, f.plan.RecoveryTimeout)
	case slices.ContainsFunc(f.faults, func(text string) bool { return strings.TrimSpace(text) == "" }):
		return usagef("--%s: want a shell command", flagFault)
	}
	return nil
}

func (f *drillFlags) run(ctx context.Context, cmd *cobra.Command, c *connection) drill.Report {
	p := c.process
	if f.forever {
		return p.watch(ctx, f.metricsAddress, drill.Options{Cluster: c.cluster, Timeout: c.timeout, Notice: p.notice(cmd), Activity: func(string) {}})
	}
	for _, text := range f.faults {
		f.plan.Faults = append(f.plan.Faults, drill.Command(text, p.Environ))
	}
	if len(f.faults) == 0 {
		f.plan.Faults = []drill.Fault{drill.Drain()}
	}
	display := newDrillProgress(p, cmd)
	defer display.end()
	c.cluster.Notice = display.notice
	return drill.Run(ctx, drill.Options{Cluster: c.cluster, Timeout: c.timeout, Notice: display.notice, Activity: display.show}, f.plan)
}

func writeDrill(p *page, report drill.Report) {
	header, rows := "FAULT BROKER MOVED ACKNOWLEDGED LOST REPEATED TORN PAUSE", [][]any{}
	for _, r := range report.Rounds {
		switch {
		case report.Verdict == drill.Planned:
			header = "FAULT BROKER HOST"
			rows = append(rows, []any{r.Fault, r.Broker, r.Host})
		case r.Checked:
			rows = append(rows, []any{r.Fault, r.Broker, r.Moved, r.Acknowledged, r.Lost, r.Repeated, r.Torn, r.Pause()})
		default:
			rows = append(rows, []any{r.Fault, r.Broker, r.Moved, r.Acknowledged, "", "", "", ""})
		}
	}
	if len(rows) > 0 {
		p.table(header, rows)
	}
	p.paragraph()
	for _, violation := range report.Violations {
		p.linef("%s", violation)
	}
	if len(report.Violations) > 0 {
		p.paragraph()
	}
	p.linef("%s", map[drill.Verdict]string{
		drill.Passed:       "Passed: nothing was lost, repeated, reordered or torn.",
		drill.Failed:       "Failed: the cluster has not kept what it acknowledged.",
		drill.Inconclusive: "No verdict: the drill was not completed.",
		drill.Planned:      "Nothing was done (dry run).",
	}[report.Verdict])
}
