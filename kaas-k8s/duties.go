package k8s

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/clusterstatus"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/endpoints"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/mirrors"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
)

// duties are the tasks that the active controller runs concurrently on Kubernetes, during its term
// and while its cluster owns the namespace. Each returns when its context ends.
func (p *Pod) duties() []func(context.Context, declare.Term) {
	return []func(context.Context, declare.Term){
		p.followTopics,
		p.followUsers,
		p.followMirrors,
		p.removeBrokers,
		p.markFencedUnready,
		p.reportStatus,
		p.reportLostFields,
	}
}

// followTopics keeps the topics of the cluster and the KafkaTopic resources of the namespace the
// same.
func (p *Pod) followTopics(ctx context.Context, term declare.Term) {
	o := topics.Options{Client: p.api, Namespace: p.self.Namespace, Cluster: p.self.Cluster, KeepDeleted: p.self.KeepDeleted, GitWins: p.self.GitWins, Logger: p.log}
	o.Problems, o.Pruning = p.problems, p.pruning
	o.Report = func(missing []declare.Problem) { p.setProblems("topics", missing) }
	if argo := topics.ArgoCD(p.self.ArgoCD); argo.Application != "" {
		o.ArgoCD = &argo
	}
	p.teams.run(ctx, func(ctx context.Context, all *teams.Teams) {
		o.Teams = all
		controller := topics.New(o)
		p.topics.Store(controller)
		controller.Run(ctx, term)
	})
}

// missingData is declare.Platform.MissingData.
func (p *Pod) missingData() (names []string, known bool) {
	if controller := p.topics.Load(); controller != nil {
		return controller.MissingData()
	}
	return nil, false
}

// problems is Broker.ClusterProblems. A term can begin before Run has set the broker.
func (p *Pod) problems(ctx context.Context) (problems []declare.Problem, complete bool) {
	if b := p.broker.Load(); b != nil {
		return (*b).ClusterProblems(ctx)
	}
	return nil, false
}

func (p *Pod) formatLevel() int {
	if b := p.broker.Load(); b != nil {
		return (*b).FormatLevel()
	}
	return 0
}

// followUsers gives users the passwords, ACLs and quotas that KafkaUser resources declare.
func (p *Pod) followUsers(ctx context.Context, term declare.Term) {
	o := users.Options{Client: p.api, Namespace: p.self.Namespace, Cluster: p.self.Cluster, Operator: p.self.Operator, Restricted: p.self.RestrictUsers, Logger: p.log}
	o.Report = func(pending []declare.Problem) { p.setProblems("users", pending) }
	o.Pruning, o.AllowUnenforced = p.pruning, p.self.AllowUnenforcedACLs
	p.teams.run(ctx, func(ctx context.Context, all *teams.Teams) {
		o.Teams = all
		users.New(o).Run(ctx, term)
	})
}

// followMirrors applies the KafkaMirror resources of the namespace.
func (p *Pod) followMirrors(ctx context.Context, term declare.Term) {
	secrets := strings.Fields(strings.ReplaceAll(p.self.MirrorSecrets, ",", " "))
	mirrors.Run(ctx, mirrors.Options{Client: p.api, Namespace: p.self.Namespace, Secrets: secrets, Logger: p.log, Pruning: p.pruning}, term)
}

// reportStatus writes the controller's part of the KafkaCluster's status.
func (p *Pod) reportStatus(ctx context.Context, term declare.Term) {
	if !p.self.Operator {
		return // there is no KafkaCluster
	}
	defer p.reportOperator(term, false)
	defer p.reportBackupJob("")
	clusterstatus.Run(ctx, clusterstatus.Options{
		Client: p.api, Cluster: client.ObjectKey{Namespace: p.self.Namespace, Name: p.self.Cluster},
		Pod: p.self.Name, Version: p.version, Logger: p.log, MissingData: p.missingData, Problems: p.problems,
		OperatorDown: func(down bool) { p.reportOperator(term, down) },
		FormatLevel:  p.formatLevel, LastBackup: term.LastBackup, Pruning: p.pruning, BackupJobFailed: p.reportBackupJob,
	}, term)
}

// reportBackupJob lists what only the operator knows, so that it reaches kaas status and the alert.
func (p *Pod) reportBackupJob(message string) {
	var problems []declare.Problem
	if message != "" {
		problems = []declare.Problem{{Kind: declare.BackupFailed, Message: message}}
	}
	p.setProblems("backup", problems)
}

// elected shows this broker as the controller, and runs its duties.
func (p *Pod) elected(ctx context.Context, term declare.Term) {
	_, incarnation := term.Controller()
	holder := fmt.Sprintf("%s_%d", p.self.Name, incarnation)
	var (
		working   atomic.Bool
		reporting sync.WaitGroup
	)
	defer reporting.Wait()
	reporting.Go(func() { p.reportIdle(ctx, term, working.Load) })
	p.leaseOf(term.ClusterID()).Hold(ctx, holder, term.Epoch(), func(ctx context.Context) {
		working.Store(true)
		defer working.Store(false)
		var work sync.WaitGroup
		for _, duty := range p.duties() {
			work.Go(func() { duty(ctx, term) })
		}
		work.Wait()
	})
}

// removeBrokers takes brokers out of the cluster whose pods were removed by scaling down.
func (p *Pod) removeBrokers(ctx context.Context, term declare.Term) {
	if p.self.Node != p.self.Ordinal {
		return // the pods of the other brokers are unknown
	}
	endpoints.Run(ctx, endpoints.Options{
		Client: p.api, Namespace: p.self.Namespace, Service: p.self.Service, Self: p.self.Name, Logger: p.log,
		PodOf: p.podOf, Fenced: func() []int32 { return fencedBrokers(term) }, Remove: term.RemoveBroker,
	})
}

// markFencedUnready keeps new clients away from the pod of a lost node.
func (p *Pod) markFencedUnready(ctx context.Context, term declare.Term) {
	if p.self.Node != p.self.Ordinal {
		return // the pods of the other brokers are unknown
	}
	endpoints.MarkUnready(ctx, endpoints.UnreadyOptions{
		Client: p.api, Namespace: p.self.Namespace, Service: p.self.Service, Logger: p.log,
		PodOf: p.podOf, Fenced: func() []int32 { return fencedBrokers(term) },
	})
}

func (p *Pod) podOf(node int32) string { return fmt.Sprintf("%s-%d", p.self.Set, node) }

func fencedBrokers(term declare.Term) (fenced []int32) {
	for _, b := range term.Assignment().Brokers {
		if b.State == assignment.Fenced {
			fenced = append(fenced, b.ID)
		}
	}
	return fenced
}
