package cluster

import (
	"context"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// blockedJobs leaves out the Jobs of helm test, and failed backups, which have their own condition.
func (p *pass) blockedJobs(ctx context.Context) (found []problem) {
	for i := range p.jobs.Items {
		switch job := &p.jobs.Items[i]; {
		case job.Annotations["helm.sh/hook"] != "" || job.Status.CompletionTime != nil:
		case failureOf(job) == nil:
			if c := p.diagnoseWaitingJob(ctx, job); c.text != "" && c.isOverdue() {
				found = append(found, problem{reasonPodNotReady, "the Job " + job.Name + " does not run: " + c.text})
			}
		case !isBackup(job):
			found = append(found, problem{reasonJobFailed, p.describeFailedJob(ctx, job)})
		}
	}
	return found
}

// diagnoseWaitingJob returns no text for a Job that runs, or that is between two attempts.
func (p *pass) diagnoseWaitingJob(ctx context.Context, job *batchv1.Job) cause {
	switch pod := p.latestPodOf(job); {
	case pod == nil || hasEnded(pod):
		return cause{p.lastWarning(ctx, job), job.CreationTimestamp.Add(warningTimeout)}
	case isReady(pod):
		return cause{}
	default:
		return p.diagnosePod(ctx, pod)
	}
}

func (p *pass) describeFailedJob(ctx context.Context, job *batchv1.Job) string {
	why := oneLine(failureOf(job).Message)
	if pod := p.latestPodOf(job); pod != nil { // a Job deletes its pod at its deadline
		why = p.diagnosePod(ctx, pod).text
	}
	return explained("the Job "+job.Name+" has failed", why) + "; see kubectl logs job/" + job.Name + " --all-containers"
}

// latestPodOf is nil if the Job has no pod.
func (p *pass) latestPodOf(job *batchv1.Job) (latest *corev1.Pod) {
	for i := range p.otherPods.Items {
		pod := &p.otherPods.Items[i]
		if metav1.IsControlledBy(pod, job) && (latest == nil || latest.CreationTimestamp.Before(&pod.CreationTimestamp)) {
			latest = pod
		}
	}
	return latest
}

// failureOf is nil unless the Job has failed for good.
func failureOf(job *batchv1.Job) *batchv1.JobCondition {
	for i, c := range job.Status.Conditions {
		if c.Type == batchv1.JobFailed && c.Status == corev1.ConditionTrue {
			return &job.Status.Conditions[i]
		}
	}
	return nil
}

func isBackup(job *batchv1.Job) bool { return job.Labels[componentLabel] == "backup" }
