// Some CAs issue certificates with a negative serial number, which Kafka accepts.
//go:debug x509negativeserial=1

// Command kaas is the broker: `kaas` keeps everything in memory, `kaas --data-dir DIR` on disk. See
// `kaas --help`.
//
// The container image builds it with the tag kubernetes, which adds k8s_platform.go: the work of
// a broker in a pod of a StatefulSet, and the variables of Kafka's images. Without the tag, no
// Kubernetes package is compiled in.
package main

import (
	"context"
	"os"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/command"
	"github.com/kaas-rs/kaas/kaas-s3"
	"github.com/kaas-rs/kaas/kaas-telemetry"
)

func main() {
	environ := os.Environ()
	p := platform(environ)
	p.OpenRemoteStore = s3.Open
	p.CanaryTelemetry = exportCanary
	os.Exit(command.Main(os.Args[1:], environ, os.Stdin, os.Stdout, os.Stderr, p))
}

// export starts the exporters of metrics and traces for a broker outside of a pod.
func export(ctx context.Context, o *broker.Options) (command.Telemetry, error) {
	return exportAs(ctx, o, telemetry.Process{})
}

// exportAs starts the exporters that the environment configures. It adds the broker's version and
// id to process.
func exportAs(ctx context.Context, o *broker.Options, process telemetry.Process) (command.Telemetry, error) {
	process.Version, process.BrokerID = o.Version, o.Config.BrokerID
	return startExporters(ctx, telemetry.Options{Process: process, Logger: o.Logger, Runtime: true})
}

// exportCanary starts the exporters for kaas drill --forever.
func exportCanary(ctx context.Context, version string, log zerolog.Logger) (command.Telemetry, error) {
	return startExporters(ctx, telemetry.Options{Process: telemetry.Process{Version: version, Component: "canary"}, Logger: log})
}

func startExporters(ctx context.Context, o telemetry.Options) (command.Telemetry, error) {
	t, err := telemetry.New(ctx, o)
	if err != nil {
		return nil, err
	}
	otel.SetErrorHandler(t)
	return t, nil
}
