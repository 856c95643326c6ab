package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// workRestarts is the part of the cluster benchmark that -works can select.
const workRestarts = "restarts"

// The planned changes, as the tables name them.
const (
	changeRestart   = "rolling restart"
	changeScaleUp   = "3 to 6 brokers"
	changeScaleDown = "6 to 2 brokers"
	changeUpgrade   = "upgrade"
)

// The waits of a record.
const (
	untilAcknowledged = "acknowledged"
	untilRead         = "read"
)

const (
	plannedErrors     metric = "planned_changes_errors"
	plannedRebalances metric = "planned_changes_rebalances"
)

// rebalanceTime lets kaas give a new broker its partitions, which begins after 5 s.
const rebalanceTime = 8 * time.Second

func plannedChanges() []string {
	return []string{changeRestart, changeScaleUp, changeScaleDown, changeUpgrade}
}

func longestWait(change, library, until string) metric {
	return metric(strings.NewReplacer(" ", "_", "-", "_").Replace(change + " " + library + " " + until + " ms"))
}

func restartRows() []row {
	var rows []row
	for _, change := range plannedChanges() {
		for _, library := range canary.Libraries() {
			acknowledged := longestWait(change, library, untilAcknowledged)
			rows = append(rows,
				row{acknowledged, change + ", " + library + ": longest wait for an acknowledgement", "ms", "", below(acknowledged, 1000, "< 1 s")},
				row{longestWait(change, library, untilRead), "the same until the record is read", "ms", "", nil})
		}
	}
	return append(rows,
		row{plannedErrors, "errors during these changes", "", "", atMost(plannedErrors, 0, "none")},
		row{plannedRebalances, "rebalances during these changes", "", "", atMost(plannedRebalances, 0, "none")})
}

// restartRun measures planned changes of a cluster under clients with default settings.
type restartRun struct {
	clusterRun
	applications []*canary.Application
	stop         func() // ends them; nil before start
}

func (r *benchmark) runRestarts(ctx context.Context, f *flags, name string) (err error) {
	dir := filepath.Join(r.dir, name+"-"+workRestarts)
	c, err := f.clusterOf(name, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.end(ctx, syscall.SIGKILL)) }()
	l := &restartRun{clusterRun: clusterRun{benchmark: r, cluster: c, name: name, topics: canary.Libraries()}}
	changes := []string{changeRestart}
	if name == nameKaas {
		changes = append(changes, changeScaleUp, changeScaleDown)
	}
	if name == nameKaas && f.baseline != "" {
		changes = slices.Insert(changes, 0, changeUpgrade)
		c.setBinary(f.baseline)
	}
	r.sayf("%s: planned changes", name)
	if err := r.startOld(ctx, c, filepath.Join(dir, "shared"), f.oldCluster(name, l.topics, canary.Partitions)); err != nil {
		return err
	}
	c.setBinary(f.binary)
	if err := l.start(ctx, canary.Options{Root: f.root}); err != nil {
		return err
	}
	defer l.stop()
	return l.measure(ctx, changes)
}

// start runs an application on each topic, from its end.
func (l *restartRun) start(ctx context.Context, o canary.Options) (err error) {
	o.Bootstrap, o.Libraries = strings.Join(l.cluster.addresses(), ","), l.topics
	if o.KafkaHome, err = kafkaHome(ctx, o.Root); err != nil {
		return err
	}
	if o.Starts, err = l.cluster.skipOldRecords(ctx, l.topics); err != nil {
		return fmt.Errorf("commit the end offsets: %w", err)
	}
	l.applications, l.stop = canary.Start(ctx, o)
	return nil
}

// setBinary chooses the binary with which brokers of kaas start from now on.
func (c *cluster) setBinary(binary string) {
	for _, s := range c.brokers {
		if k, is := s.launcher.(kaasLauncher); is {
			k.binary = binary
			s.launcher = k
		}
	}
}

func (l *restartRun) measure(ctx context.Context, changes []string) error {
	if err := l.rebalanced(ctx); err != nil {
		return err
	}
	if _, err := l.observe(ctx); err != nil { // the clients' start does not count
		return err
	}
	steps := map[string]func(context.Context) error{
		changeUpgrade: l.restartEach, changeRestart: l.restartEach, changeScaleUp: l.scaleUp, changeScaleDown: l.scaleDown,
	}
	failures, rebalances := 0, 0
	for _, change := range changes {
		if err := steps[change](ctx); err != nil {
			return fmt.Errorf("%s: %w", change, err)
		}
		observations, err := l.observe(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", change, err)
		}
		for i, observed := range observations {
			library := l.applications[i].Library
			l.note(longestWait(change, library, untilAcknowledged), milliseconds(observed.Acknowledged))
			l.note(longestWait(change, library, untilRead), milliseconds(observed.Read))
			failures, rebalances = failures+len(observed.Errors), rebalances+observed.Rebalances
			for _, text := range observed.Errors {
				l.sayf("    %s: %s", library, text)
			}
		}
	}
	l.note(plannedErrors, float64(failures))
	l.note(plannedRebalances, float64(rebalances))
	return nil
}

func (l *restartRun) observe(ctx context.Context) (observations []canary.Observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	for _, a := range l.applications {
		observed, err := a.Observe(ctx)
		if err != nil {
			return nil, err
		}
		observations = append(observations, observed)
	}
	return observations, nil
}

func (l *restartRun) rebalanced(ctx context.Context) error {
	if err := l.cluster.whole(ctx, l.topics); err != nil {
		return err
	}
	return sleep(ctx, rebalanceTime)
}

func (l *restartRun) restartEach(ctx context.Context) error {
	for _, s := range l.cluster.brokers {
		if err := s.end(ctx, syscall.SIGTERM); err != nil {
			return err
		}
		if err := s.launch(); err != nil {
			return err
		}
		if err := l.rebalanced(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (l *restartRun) scaleUp(ctx context.Context) error {
	first := l.cluster.brokers[0]
	for node := clusterSize + 1; node <= 2*clusterSize; node++ {
		k := first.launcher.(kaasLauncher)
		k.node = node
		s, err := newServer(k, filepath.Join(filepath.Dir(first.dir), strconv.Itoa(node)))
		if err != nil {
			return err
		}
		l.cluster.brokers = append(l.cluster.brokers, s)
		if err := s.start(ctx); err != nil {
			return err
		}
	}
	return l.rebalanced(ctx)
}

// scaleDown stops the active controller and three other brokers at once.
func (l *restartRun) scaleDown(ctx context.Context) error {
	controller, err := l.victim(true)
	if err != nil {
		return err
	}
	others := slices.Delete(slices.Clone(l.cluster.brokers), controller-1, controller)
	leaving := cluster{brokers: append(others[2:], l.cluster.brokers[controller-1])}
	if err := leaving.end(ctx, syscall.SIGTERM); err != nil {
		return err
	}
	l.cluster.brokers = others[:2]
	return l.rebalanced(ctx)
}
