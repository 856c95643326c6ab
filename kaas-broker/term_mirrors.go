package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// DeclaredMirrors names the mirrors that objects outside of the cluster declare, sorted.
func (t *Term) DeclaredMirrors() []string { return t.term.Mirrors().Declared() }

// DeclareMirror creates or changes a mirror, and starts or cancels its promotion. The options and
// the promotion are each applied only if they differ from the last declaration, so a change with
// `kaas mirror` stays until then. New client properties are tried on the source, for up to 15
// seconds.
//
// The error is ErrRefused when the declaration has to change first.
func (t *Term) DeclareMirror(ctx context.Context, d declare.DeclaredMirror) error {
	return t.mirrors.Declare(ctx, d)
}

// UndeclareMirror pauses the mirror of a deleted object, and cancels its planned promotion. It
// promotes and deletes nothing. It is no error if no mirror of this name is declared.
func (t *Term) UndeclareMirror(ctx context.Context, name string) error {
	return t.mirrors.Undeclare(ctx, name)
}

// MirrorStatus describes a mirror from memory. Its progress is measured every second.
func (t *Term) MirrorStatus(name string) (status declare.MirrorStatus, known bool) {
	s, err := t.term.Mirrors().Status(name)
	status = declare.MirrorStatus{SourceClusterID: s.SourceClusterID, State: string(s.State), SourceError: s.SourceError, Warnings: s.Warnings}
	for _, topic := range s.Topics {
		status.Topics = append(status.Topics, declare.MirrorTopicStatus{
			Name: topic.Name, State: string(topic.State), LagRecords: topic.LagRecords, Note: topic.Note,
		})
	}
	return status, err == nil
}
