package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func (t *declaredTerm) DeclaredMirrors() []string { return t.term.Mirrors().Declared() }

func (t *declaredTerm) DeclareMirror(ctx context.Context, d declare.DeclaredMirror) error {
	return t.mirrors.Declare(ctx, d)
}

func (t *declaredTerm) UndeclareMirror(ctx context.Context, name string) error {
	return t.mirrors.Undeclare(ctx, name)
}

func (t *declaredTerm) MirrorStatus(name string) (status declare.MirrorStatus, known bool) {
	s, err := t.term.Mirrors().Status(name)
	status = declare.MirrorStatus{SourceClusterID: s.SourceClusterID, State: string(s.State), SourceError: s.SourceError, Warnings: s.Warnings}
	for _, topic := range s.Topics {
		status.Topics = append(status.Topics, declare.MirrorTopicStatus{
			Name: topic.Name, State: string(topic.State), LagRecords: topic.LagRecords, Note: topic.Note,
		})
	}
	return status, err == nil
}
