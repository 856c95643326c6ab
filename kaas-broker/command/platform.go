package command

import (
	"context"
	"io"
	"net/http"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remotestore"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// Telemetry takes metrics and traces out of the process. Module kaas-telemetry has one.
type Telemetry interface {
	MeterProvider() metric.MeterProvider
	// TracerProvider is nil when tracing is disabled.
	TracerProvider() trace.TracerProvider
	// Handler answers /metrics on the health server.
	Handler() http.Handler
	// Close sends what is left, for at most a few seconds. The program calls it when the broker has
	// ended.
	Close() error
}

// Platform is what runs brokers, where that is more than a machine, such as Kubernetes. Fields that
// are nil do nothing. Subcommands use only OpenRemoteStore and CanaryTelemetry.
type Platform struct {
	// Environ returns the variables from which the broker's configuration is read, in the form of
	// os.Environ: those of the process, completed by what the platform knows, such as the node id.
	// An error ends the program as wrong usage does.
	Environ func(environ []string) ([]string, error)
	// Prepare completes the broker's options before it is opened. Config, Version, Logger and
	// OpenFiles are set. An error ends the program as one of broker.Open does.
	Prepare func(ctx context.Context, o *broker.Options) error
	// Telemetry returns the way of metrics and traces out of the process, for a broker with these
	// options. An error ends the program as one of broker.Open does. nil: there are none.
	Telemetry func(ctx context.Context, o *broker.Options) (Telemetry, error)
	// CanaryTelemetry is Telemetry for kaas drill --forever, which fails without it.
	CanaryTelemetry func(ctx context.Context, version string, log zerolog.Logger) (Telemetry, error)
	// Waiting works while the broker cannot be opened because a volume is full; reason says so. Its
	// ctx ends before the next attempt, and the program waits for its return.
	Waiting func(ctx context.Context, reason func() error)
	// Beside works beside the opened broker. Its ctx ends when the broker has: after the drain, not
	// at the signal. The program waits for its return.
	Beside func(ctx context.Context, b *broker.Broker)
	// KafkaImage and Container are those of config.Input, for a program that replaces a Kafka image.
	KafkaImage, Container bool
	// OpenRemoteStore is that of broker.Options, such as Open of the module kaas-s3.
	OpenRemoteStore func(ctx context.Context, url string) (remote.Store, error)
}

func (p *Platform) remoteOpener() remotestore.Opener {
	if p == nil {
		return nil
	}
	return p.OpenRemoteStore
}

func (p *Platform) canaryTelemetry(stderr io.Writer) func(context.Context) (cli.Telemetry, error) {
	if p == nil || p.CanaryTelemetry == nil {
		return nil
	}
	return func(ctx context.Context) (cli.Telemetry, error) {
		log, err := newLogger(config.Log{Level: "warn", Format: "text"}, stderr)
		if err != nil {
			return nil, err
		}
		return p.CanaryTelemetry(ctx, version(), log)
	}
}

// input says what the configuration is read from.
func (p *Platform) input(args, environ []string) config.Input {
	return config.Input{Args: args, Environ: environ, KafkaImage: p != nil && p.KafkaImage, Container: p != nil && p.Container}
}

func (p *Platform) environ(environ []string) ([]string, error) {
	if p == nil || p.Environ == nil {
		return environ, nil
	}
	return p.Environ(environ)
}

func (p *Platform) prepare(ctx context.Context, o *broker.Options) error {
	if p == nil || p.Prepare == nil {
		return nil
	}
	return p.Prepare(ctx, o)
}

// telemetry completes the options. end sends what is left.
func (p *Platform) telemetry(ctx context.Context, o *broker.Options) (end func(), err error) {
	if p == nil || p.Telemetry == nil {
		return func() {}, nil
	}
	t, err := p.Telemetry(ctx, o)
	if err != nil {
		return nil, err
	}
	o.MeterProvider, o.TracerProvider, o.MetricsHandler = t.MeterProvider(), t.TracerProvider(), t.Handler()
	return func() {
		if err := t.Close(); err != nil {
			o.Logger.Warn().Err(err).Msg("the last metrics and traces are lost")
		}
	}, nil
}

// beside starts the platform's work. end ends it and waits.
func (p *Platform) beside(b *broker.Broker) (end func()) {
	if p == nil || p.Beside == nil {
		return func() {}
	}
	return beside(func(ctx context.Context) { p.Beside(ctx, b) })
}

// waiting is beside for a broker that waits for free space.
func (p *Platform) waiting(reason func() error) (end func()) {
	if p == nil || p.Waiting == nil {
		return func() {}
	}
	return beside(func(ctx context.Context) { p.Waiting(ctx, reason) })
}
