//go:build kubernetes

package main

import (
	"context"
	"errors"
	"os"
	"reflect"
	"slices"

	_ "golang.org/x/crypto/x509roots/fallback" // the image has no CA certificates, and token issuers use HTTPS

	"github.com/kaas-rs/kaas/kaas-auth/names"
	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/command"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-k8s"
	"github.com/kaas-rs/kaas/kaas-telemetry"
)

// entrypoint is the path of this program in the image.
const entrypoint = "/kaas"

// platform is a pod if the variable POD_NAME is set. Otherwise it is a machine or a container that
// follows the variables of Kafka's images.
func platform(environ []string) *command.Platform {
	if !k8s.IsPod(environ) {
		return &command.Platform{Telemetry: export, KafkaImage: true, Container: os.Args[0] == entrypoint}
	}
	var pod *k8s.Pod
	return &command.Platform{
		KafkaImage: true,
		Environ: func(environ []string) (settings []string, err error) {
			pod, settings, err = k8s.NewPod(environ)
			return settings, err
		},
		Prepare: func(_ context.Context, o *broker.Options) (err error) {
			o.Platform, err = pod.Platform(k8s.Options{Version: o.Version, Logger: o.Logger, Authorization: authorizationOf(o.Config)})
			return err
		},
		Telemetry: func(ctx context.Context, o *broker.Options) (command.Telemetry, error) { return exportPod(ctx, o, pod) },
		Waiting:   func(ctx context.Context, reason func() error) { pod.ReportWaiting(ctx, reason) },
		Beside:    func(ctx context.Context, b *broker.Broker) { pod.Run(ctx, podBroker{b}) },
	}
}

func authorizationOf(c *config.Config) k8s.Authorization {
	whole, _ := names.Parse("DEFAULT")
	maps := func(l config.Listener) bool {
		return l.Names != nil && !reflect.DeepEqual(l.Names, whole) && !reflect.DeepEqual(l.Names, &names.Rules{})
	}
	return k8s.Authorization{
		Enabled: c.Authorization.Enabled, AllowEveryone: c.Authorization.AllowUnruled, SuperUsers: c.Authorization.SuperUsers,
		MapsPrincipals: slices.ContainsFunc(c.Listeners, maps),
	}
}

// exportPod starts the exporters with the names of the pod, and measures its calls to the API server.
func exportPod(ctx context.Context, o *broker.Options, pod *k8s.Pod) (command.Telemetry, error) {
	t, err := exportAs(ctx, o, telemetry.Process{Cluster: pod.Cluster(), Pod: pod.Name(), Namespace: pod.Namespace()})
	if err != nil {
		return nil, err
	}
	if err := pod.Measure(t.MeterProvider()); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

// podBroker is a k8s.Broker.
type podBroker struct{ *broker.Broker }

func (b podBroker) FormatLevel() int { return b.Report().FormatLevel }
