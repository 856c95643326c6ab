package clusterstatus

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/rs/zerolog"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	interval      = 5 * time.Second
	operatorLease = "kaas-operator"
	// staleReads is 30 s, counted in reads that found the operator's Lease unchanged. No clocks are
	// compared, and time without an API server does not count.
	staleReads = 6
	// oldCRDBackoff is the time between writes whose fields the API server drops.
	oldCRDBackoff = time.Minute
)

// Term is what Run uses of the cluster. declare.Term is one.
type Term interface {
	Assignment() *assignment.Assignment
	Partitions() (all, leaderless int)
	Size(ctx context.Context, topic *assignment.Topic) (int64, error)
}

// Options describe the controller. Client, Cluster and Pod are required.
type Options struct {
	Client  client.Client // its calls have a timeout
	Cluster client.ObjectKey
	Pod     string
	Version string
	Logger  zerolog.Logger
	// MissingData is topics.Controller.MissingData, and Problems is broker.Broker.ClusterProblems.
	MissingData func() (topics []string, known bool)
	Problems    func(context.Context) (problems []declare.Problem, complete bool)
	// FormatLevel returns the cluster's format level, or 0 while it is unknown.
	FormatLevel func() int
	// LastBackup is declare.Term.LastBackup. Zero leaves the status as it is.
	LastBackup func() time.Time
	// OperatorDown is called every 5 s with whether no operator has renewed its Lease for 30 s.
	OperatorDown func(bool)
	// BackupJobFailed is called every 5 s with the operator's message about a backup's Job, or with "".
	// Problems may list that message. May be nil.
	BackupJobFailed func(message string)
	// Pruning is shown the KafkaCluster, so that its Problem includes it. May be nil.
	Pruning *pruning.Detector
}

// Run keeps the status current until ctx ends. It writes only what has changed.
func Run(ctx context.Context, o Options, term Term) {
	if required.Check(o.Logger, o, "Client", "Cluster.Namespace", "Cluster.Name", "Pod") != nil {
		return
	}
	w := &writer{Options: o, term: term, deleted: &deletedTopics{term: term}, emptyVolume: len(term.Assignment().Topics()) == 0}
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { w.deleted.measure(ctx) })
	for failing := false; ; {
		delay, err := w.write(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			o.Logger.Warn().Err(err).Msg("cannot write the status of the KafkaCluster; retrying")
		}
		failing = err != nil
		if !resources.Sleep(ctx, delay) {
			return
		}
	}
}

type writer struct {
	Options
	term    Term
	deleted *deletedTopics
	// emptyVolume means that the term began without any topic.
	emptyVolume bool

	counted        bool // false: lastLeaderless comes from the status
	lastLeaderless int
	leaseVersion   string
	leaseUnchanged int
	warnedOfCRD    bool
	levelDropped   time.Time            // when an old CRD last dropped status.formatLevel
	backupDropped  time.Time            // the same for status.lastBackupTime
	pending        map[string]time.Time // since when a condition waits for faultGrace
	relayed        [2]string            // the last two arguments of BackupJobFailed
}

// write updates the status, and returns the delay until the next call.
func (w *writer) write(ctx context.Context) (time.Duration, error) {
	read := &v1alpha1.KafkaCluster{}
	if err := w.Client.Get(ctx, w.Cluster, read); err != nil {
		return interval, client.IgnoreNotFound(err)
	}
	_, _ = w.Pruning.Check(ctx, read) // the next write checks again
	changed := read.DeepCopy()
	w.describe(&changed.Status)
	operatorDown := w.operatorIsGone(ctx)
	if w.OperatorDown != nil {
		w.OperatorDown(operatorDown)
	}
	w.describeFaults(ctx, changed)
	if operatorDown && meta.IsStatusConditionTrue(read.Status.Conditions, v1alpha1.ConditionReady) {
		meta.SetStatusCondition(&changed.Status.Conditions, metav1.Condition{
			Type: v1alpha1.ConditionReady, Status: metav1.ConditionUnknown, ObservedGeneration: read.Generation,
			Reason:  v1alpha1.ReasonNoOperator,
			Message: "no operator has renewed the Lease " + operatorLease + " for 30 s; look at the operator's pods",
		})
	}
	if equality.Semantic.DeepEqual(read, changed) {
		return interval, nil
	}
	level, backedUp := changed.Status.FormatLevel, changed.Status.LastBackupTime != nil
	err := w.Client.Status().Patch(ctx, changed, client.MergeFromWithOptions(read, client.MergeFromWithOptimisticLock{}))
	if apierrors.IsConflict(err) {
		return interval, nil
	}
	if err != nil {
		return interval, err
	}
	w.announceFaults(ctx, read, changed) // changed now holds what was stored
	if changed.Status.FormatLevel != level {
		w.levelDropped = time.Now()
	}
	if backedUp && changed.Status.LastBackupTime == nil {
		w.backupDropped = time.Now()
	}
	if changed.Status.Controller != "" {
		return interval, nil
	}
	if !w.warnedOfCRD {
		w.warnedOfCRD = true
		w.Logger.Warn().Str("kind", "KafkaCluster").
			Msgf("the CRD is older than this broker; with the chart of this version, run: %s", resources.ApplyCRDs)
	}
	return oldCRDBackoff, nil
}

func (w *writer) describe(status *v1alpha1.KafkaClusterStatus) {
	all, leaderless := w.term.Partitions()
	if !w.counted && status.LeaderlessPartitions != nil {
		w.lastLeaderless = int(*status.LeaderlessPartitions)
	}
	w.counted = true
	// A handover leaves partitions without a leader for a moment. Only what lasts is reported.
	leaderless, w.lastLeaderless = min(leaderless, w.lastLeaderless), leaderless
	status.Controller, status.Version = w.Pod, w.Version
	if w.FormatLevel != nil && time.Since(w.levelDropped) >= oldCRDBackoff {
		status.FormatLevel = cmp.Or(int32(w.FormatLevel()), status.FormatLevel)
	}
	if w.LastBackup != nil && time.Since(w.backupDropped) >= oldCRDBackoff {
		if last := w.LastBackup(); !last.IsZero() {
			status.LastBackupTime = &metav1.Time{Time: last.Truncate(time.Second)} // as it is stored
		}
	}
	status.Partitions, status.LeaderlessPartitions = int32(all), new(int32(leaderless))
	status.DeletedTopics, status.DeletedTopicCount = w.deleted.list()
	status.FencedBrokers = nil
	for _, b := range w.term.Assignment().Brokers {
		if b.State == assignment.Fenced {
			status.FencedBrokers = append(status.FencedBrokers, b.ID)
		}
	}
}

func (w *writer) operatorIsGone(ctx context.Context) bool {
	lease := &coordinationv1.Lease{}
	err := w.Client.Get(ctx, client.ObjectKey{Namespace: w.Cluster.Namespace, Name: operatorLease}, lease)
	w.leaseUnchanged++
	if client.IgnoreNotFound(err) != nil || lease.ResourceVersion != w.leaseVersion {
		w.leaseVersion, w.leaseUnchanged = lease.ResourceVersion, 0
	}
	return w.leaseUnchanged >= staleReads
}
