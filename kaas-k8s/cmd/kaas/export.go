package main

import (
	"context"
	"errors"

	"go.opentelemetry.io/otel"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/command"
	"github.com/kaas-rs/kaas/kaas-telemetry"
)

// export lets metrics and traces out of the process, as its variables say.
func (p *pod) export(ctx context.Context, o *broker.Options) (command.Telemetry, error) {
	process := telemetry.Process{Version: o.Version, BrokerID: o.Config.BrokerID}
	if p.Pod != nil {
		process.Cluster, process.Pod, process.Namespace = p.Cluster, p.Name, p.Namespace
	}
	t, err := telemetry.New(ctx, telemetry.Options{Process: process, Logger: o.Logger})
	if err != nil {
		return nil, err
	}
	if err := p.calls.measure(t.MeterProvider()); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	otel.SetErrorHandler(t)
	return t, nil
}
