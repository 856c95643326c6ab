package endpoints

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"
	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
)

const (
	lookEvery   = 15 * time.Second
	looks       = 5 // consecutive checks without the pod: it has been gone for a minute
	callTimeout = 5 * time.Second
)

// Options describe the pods of a cluster. All but Logger are required.
type Options struct {
	Client    client.Reader
	Namespace string
	Service   string                    // the headless Service
	Self      string                    // this pod's name
	PodOf     func(broker int32) string // names the pod of a broker
	Fenced    func() []int32            // returns the brokers that are down now
	Remove    func(broker int32) error  // unregisters a broker; an error means to try again
	Logger    zerolog.Logger
}

// Run removes brokers whose pods are gone, until ctx ends. Only one broker of a cluster should run
// it.
func Run(ctx context.Context, o Options) {
	if required.Check(o.Logger, o, "Client", "Namespace", "Service", "Self", "PodOf", "Fenced", "Remove") != nil {
		return
	}
	w := watcher{options: o, missed: map[int32]int{}}
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for {
		w.look(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

type watcher struct {
	options Options
	missed  map[int32]int // by broker: consecutive checks without its pod
	trouble bool          // the last check failed
}

func (w *watcher) look(ctx context.Context) {
	fenced := w.options.Fenced()
	if len(fenced) == 0 {
		clear(w.missed)
		return
	}
	pods, err := w.pods(ctx)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		clear(w.missed)
		if !w.trouble {
			w.options.Logger.Warn().Err(err).Str("service", w.options.Service).Msg("cannot tell which fenced brokers are gone; they stay in the cluster")
		}
		w.trouble = true
		return
	}
	w.trouble = false
	missed := map[int32]int{}
	for _, broker := range fenced {
		if pods[w.options.PodOf(broker)] {
			continue
		}
		if missed[broker] = w.missed[broker] + 1; missed[broker] >= looks {
			w.remove(broker)
		}
	}
	w.missed = missed
}

func (w *watcher) remove(broker int32) {
	log := w.options.Logger.With().Int32("broker", broker).Str("pod", w.options.PodOf(broker)).Logger()
	if err := w.options.Remove(broker); err != nil {
		log.Debug().Err(err).Msg("the broker's pod is gone, and the broker cannot be removed yet")
		return
	}
	log.Info().Msg("the broker's pod is gone: it is no longer part of the cluster")
}

// errIncomplete means that a list lacks a pod that exists.
var errIncomplete = errors.New("its EndpointSlices do not name this very pod")

// pods returns the names of all pods of the Service. A list without this pod is old or about
// something else.
func (w *watcher) pods(ctx context.Context) (map[string]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	endpoints, err := listEndpoints(ctx, w.options.Client, w.options.Namespace, w.options.Service)
	if err != nil {
		return nil, err
	}
	pods := map[string]bool{}
	for _, endpoint := range endpoints {
		pods[endpoint.TargetRef.Name] = true
	}
	if !pods[w.options.Self] {
		return nil, errIncomplete
	}
	return pods, nil
}

// listEndpoints returns the endpoints of a Service that have a TargetRef.
func listEndpoints(ctx context.Context, api client.Reader, namespace, service string) (all []discoveryv1.Endpoint, _ error) {
	var slices discoveryv1.EndpointSliceList
	if err := api.List(ctx, &slices, client.InNamespace(namespace), client.MatchingLabels{discoveryv1.LabelServiceName: service}); err != nil {
		return nil, fmt.Errorf("list EndpointSlices: %w", err)
	}
	for _, slice := range slices.Items {
		for _, endpoint := range slice.Endpoints {
			if endpoint.TargetRef != nil {
				all = append(all, endpoint)
			}
		}
	}
	return all, nil
}
