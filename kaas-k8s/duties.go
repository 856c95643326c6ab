//go:build kubernetes

package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"sigs.k8s.io/controller-runtime/pkg/client"

	broker "github.com/kaas-rs/kaas/kaas-broker"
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
func (p *pod) duties() []func(context.Context, *broker.Term) {
	return []func(context.Context, *broker.Term){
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
func (p *pod) followTopics(ctx context.Context, term *broker.Term) {
	o := topics.Options{Client: p.api, Namespace: p.Namespace, Cluster: p.Cluster, KeepDeleted: p.KeepDeleted, GitWins: p.GitWins, Logger: p.log}
	o.Problems, o.Pruning = p.problems, p.pruning
	o.Report = func(missing []declare.Problem) { p.setProblems("topics", missing) }
	if argo := topics.ArgoCD(p.ArgoCD); argo.Application != "" {
		o.ArgoCD = &argo
	}
	p.teams.run(ctx, func(ctx context.Context, all *teams.Teams) {
		o.Teams = all
		controller := topics.New(o)
		p.topics.Store(controller)
		controller.Run(ctx, term)
	})
}

// missingData is broker.Options.MissingData.
func (p *pod) missingData() (names []string, known bool) {
	if controller := p.topics.Load(); controller != nil {
		return controller.MissingData()
	}
	return nil, false
}

// problems is Broker.ClusterProblems. A term can begin before the method beside has set the broker.
func (p *pod) problems(ctx context.Context) (problems []declare.Problem, complete bool) {
	if b := p.broker.Load(); b != nil {
		return b.ClusterProblems(ctx)
	}
	return nil, false
}

func (p *pod) formatLevel() int {
	if b := p.broker.Load(); b != nil {
		return b.Report().FormatLevel
	}
	return 0
}

// followUsers gives users the passwords, ACLs and quotas that KafkaUser resources declare.
func (p *pod) followUsers(ctx context.Context, term *broker.Term) {
	o := users.Options{Client: p.api, Namespace: p.Namespace, Cluster: p.Cluster, Operator: p.Operator, Restricted: p.RestrictUsers, Logger: p.log}
	o.Report = func(pending []declare.Problem) { p.setProblems("users", pending) }
	o.Pruning = p.pruning
	p.teams.run(ctx, func(ctx context.Context, all *teams.Teams) {
		o.Teams = all
		users.New(o).Run(ctx, term)
	})
}

// followMirrors applies the KafkaMirror resources of the namespace.
func (p *pod) followMirrors(ctx context.Context, term *broker.Term) {
	secrets := strings.Fields(strings.ReplaceAll(p.MirrorSecrets, ",", " "))
	mirrors.Run(ctx, mirrors.Options{Client: p.api, Namespace: p.Namespace, Secrets: secrets, Logger: p.log, Pruning: p.pruning}, term)
}

// reportStatus writes the controller's part of the KafkaCluster's status.
func (p *pod) reportStatus(ctx context.Context, term *broker.Term) {
	if !p.Operator {
		return // there is no KafkaCluster
	}
	defer p.reportOperator(term, false)
	defer p.reportBackupJob("")
	clusterstatus.Run(ctx, clusterstatus.Options{
		Client: p.api, Cluster: client.ObjectKey{Namespace: p.Namespace, Name: p.Cluster},
		Pod: p.Name, Version: p.version, Logger: p.log, MissingData: p.missingData, Problems: p.problems,
		OperatorDown: func(down bool) { p.reportOperator(term, down) },
		FormatLevel:  p.formatLevel, LastBackup: term.LastBackup, Pruning: p.pruning, BackupJobFailed: p.reportBackupJob,
	}, term)
}

// reportBackupJob lists what only the operator knows, so that it reaches kaas status and the alert.
func (p *pod) reportBackupJob(message string) {
	var problems []declare.Problem
	if message != "" {
		problems = []declare.Problem{{Kind: declare.BackupFailed, Message: message}}
	}
	p.setProblems("backup", problems)
}

// elected shows this broker as the controller, and runs its duties.
func (p *pod) elected(ctx context.Context, term *broker.Term) {
	_, incarnation := term.Controller()
	holder := fmt.Sprintf("%s_%d", p.Name, incarnation)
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
func (p *pod) removeBrokers(ctx context.Context, term *broker.Term) {
	if p.Node != p.Ordinal {
		return // the pods of the other brokers are unknown
	}
	endpoints.Run(ctx, endpoints.Options{
		Client: p.api, Namespace: p.Namespace, Service: p.Service, Self: p.Name, Logger: p.log,
		PodOf: p.podOf, Fenced: func() []int32 { return fencedBrokers(term) }, Remove: term.RemoveBroker,
	})
}

// markFencedUnready keeps new clients away from the pod of a lost node.
func (p *pod) markFencedUnready(ctx context.Context, term *broker.Term) {
	if p.Node != p.Ordinal {
		return // the pods of the other brokers are unknown
	}
	endpoints.MarkUnready(ctx, endpoints.UnreadyOptions{
		Client: p.api, Namespace: p.Namespace, Service: p.Service, Logger: p.log,
		PodOf: p.podOf, Fenced: func() []int32 { return fencedBrokers(term) },
	})
}

func (p *pod) podOf(node int32) string { return fmt.Sprintf("%s-%d", p.Set, node) }

func fencedBrokers(term *broker.Term) (fenced []int32) {
	for _, b := range term.Assignment().Brokers {
		if b.State == assignment.Fenced {
			fenced = append(fenced, b.ID)
		}
	}
	return fenced
}
