// Package endurance looks for leaks in broker processes. Everything that clients and operators can
// create comes and goes, while brokers are killed and replaced. No record may be lost, and after
// expiry the files, remote objects, metadata, metric series and memory must be back at their start.
//
//	TIER=soak KAAS_CLUSTER_TIME=1h go test -timeout 0 -v ./endurance
//
// The default time is five minutes, and expiry takes about three more. The first broker is never
// restarted, because that would hide its leaks of memory and series.
package endurance
