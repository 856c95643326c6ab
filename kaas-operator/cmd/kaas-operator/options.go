package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/go-logr/logr"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	operator "github.com/kaas-rs/kaas/kaas-operator"
)

const usage = `kaas-operator creates a Secret for each KafkaUser, and Services, certificates and routes for the
listeners of a KafkaCluster. The Helm chart runs it. To run it on your own machine:

  KUBECONFIG=~/.kube/config POD_NAMESPACE=kafka kaas-operator

These variables configure it:

  POD_NAMESPACE           the namespace of the brokers (required)
  KAAS_CLUSTER_NAME       the name of their KafkaCluster (default kaas)
  KAAS_SECRET_PREFIX      stands before a user's name in the name of its Secret
  KAAS_SECRET_NAMESPACES  the namespaces that may get copies of users' Secrets, separated by commas
  KAAS_TEAMS              the teams in JSON, as in the chart: {"teams": [{"namespace": "shop"}]}
  KAAS_CLUSTER_CA_SECRET  a Secret with your own CA for the brokers' certificates
  KAAS_CLIENTS_CA_SECRET  a Secret with your own CA for the users' certificates
  KAAS_PASSWORD_OVERLAP   how long the previous password works after a rotation (default 1h)
  KAAS_RESTRICT_USERS     true: certificates only for users that the brokers have accepted
  KAAS_METRICS_ADDR       serves /metrics (default :8080; 0 turns it off)
  KAAS_HEALTH_ADDR        serves /healthz and /readyz (default :8081; 0 turns it off)
  KAAS_LOG_LEVEL          debug, info, warn or error (default info)
  KAAS_LOG_FORMAT         json or text (default json)

OTEL_EXPORTER_OTLP_ENDPOINT and the other variables of docs/operate/monitoring.md export metrics and
traces, as in a broker.

For a backup, this writes the Secrets, KafkaUsers, KafkaTopics and KafkaMirrors of POD_NAMESPACE,
and the users, their Secrets and the topics of each team, to a file that kubectl create -f restores:

  kaas-operator export FILE [--skip-secrets]

It exports the operator's Secrets, those that users name, and those in KAAS_SECRETS, separated by spaces.

This copies kaas and kaas-operator to a directory, for a container with restic's image:

  kaas-operator copy-programs DIRECTORY
`

var errNoNamespace = errors.New("set POD_NAMESPACE to the namespace of the brokers")

// options are the operator's, and the log behind their Logger.
type options struct {
	operator.Options

	log zerolog.Logger
}

func readOptions(getenv func(string) string, logs io.Writer) (options, error) {
	o := options{Options: operator.Options{
		Namespace:      getenv("POD_NAMESPACE"),
		Cluster:        cmp.Or(getenv("KAAS_CLUSTER_NAME"), "kaas"),
		SecretPrefix:   getenv("KAAS_SECRET_PREFIX"),
		MetricsAddress: cmp.Or(getenv("KAAS_METRICS_ADDR"), ":8080"),
		HealthAddress:  cmp.Or(getenv("KAAS_HEALTH_ADDR"), ":8081"),

		SecretNamespaces: getenv("KAAS_SECRET_NAMESPACES"),
		ClusterCASecret:  getenv("KAAS_CLUSTER_CA_SECRET"),
		ClientsCASecret:  getenv("KAAS_CLIENTS_CA_SECRET"),
	}}
	if o.Namespace == "" {
		return o, errNoNamespace
	}
	overlap := cmp.Or(getenv("KAAS_PASSWORD_OVERLAP"), "1h")
	var err error
	if o.PasswordOverlap, err = time.ParseDuration(overlap); err != nil || o.PasswordOverlap < 0 {
		return o, fmt.Errorf("KAAS_PASSWORD_OVERLAP is %q; write a duration such as 1h or 30m", overlap)
	}
	restrict := cmp.Or(getenv("KAAS_RESTRICT_USERS"), "false")
	if o.RestrictUsers, err = strconv.ParseBool(restrict); err != nil {
		return o, fmt.Errorf("KAAS_RESTRICT_USERS is %q; write true or false", restrict)
	}
	if o.Teams, err = readTeams(getenv); err != nil {
		return o, err
	}
	o.log, err = newLogger(getenv("KAAS_LOG_LEVEL"), getenv("KAAS_LOG_FORMAT"), logs)
	o.Logger = logr.FromSlogHandler(zerolog.NewSlogHandler(o.log))
	return o, err
}

func readTeams(getenv func(string) string) (*teams.Teams, error) {
	all, err := teams.Parse([]byte(cmp.Or(getenv("KAAS_TEAMS"), `{"teams": []}`)), getenv("POD_NAMESPACE"))
	if err != nil {
		return nil, fmt.Errorf("KAAS_TEAMS: %w", err)
	}
	return all, nil
}

func newLogger(levelName, format string, to io.Writer) (zerolog.Logger, error) {
	level, err := zerolog.ParseLevel(cmp.Or(levelName, "info"))
	if err != nil {
		return zerolog.Logger{}, fmt.Errorf("KAAS_LOG_LEVEL is %q; write debug, info, warn or error", levelName)
	}
	switch format {
	case "", "json":
		to = printable.JSON(to)
	case "text":
		to = printable.Console(zerolog.ConsoleWriter{Out: to, NoColor: true, TimeFormat: time.RFC3339})
	default:
		return zerolog.Logger{}, fmt.Errorf("KAAS_LOG_FORMAT is %q; write json or text", format)
	}
	// Below the debug level client-go logs the bodies of requests, which hold passwords and keys.
	return zerolog.New(to).Level(max(level, zerolog.DebugLevel)), nil
}
