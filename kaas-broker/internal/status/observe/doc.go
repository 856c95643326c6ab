// Package observe shows the state of a broker: its problems, metrics, trace ids in the log, the
// body of /healthz and the answer of /readyz. [Broker.Describe] is the one source of its identity,
// volumes and mounts, also for the status page and the commands.
//
// It reads memory only, and takes no lock that is held during a file operation. A file server that
// hangs must not block the metrics when they are needed most. Only [Broker.Sample] uses the
// network and the volumes.
//
// Most tests of this package need a whole broker. Run them in kaas-broker:
//
//	go test . -run 'Ready|Reported|Counted|Problems'
//
// Longer ones are in tests/metrics.
package observe
