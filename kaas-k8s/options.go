package k8s

import (
	"context"

	"github.com/rs/zerolog"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Options are what a Pod needs to know once the broker's configuration is loaded.
type Options struct {
	Version       string // of the broker, for the status of the KafkaCluster
	Logger        zerolog.Logger
	Authorization Authorization
	// Client reaches the API server, without a cache. nil: the pod's service account is used.
	Client client.WithWatch
}

// Authorization has the settings of a broker that decide whether it can keep teams apart.
type Authorization struct {
	Enabled       bool
	AllowEveryone bool // allow.everyone.if.no.acl.found
	SuperUsers    []string
	// MapsPrincipals is set if a listener has principal mapping rules other than DEFAULT.
	MapsPrincipals bool
}

// Broker is what a Pod uses of its broker. The Broker of kaas-broker documents these methods, and
// has FormatLevel in its Report.
type Broker interface {
	ClusterID() string
	FormatLevel() int
	Ready() error
	Advertise(overrides map[string]declare.Address)
	SetProblems(source string, problems []declare.Problem)
	ClusterProblems(ctx context.Context) (problems []declare.Problem, complete bool)
}
