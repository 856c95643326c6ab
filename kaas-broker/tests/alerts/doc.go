// Package alerts has a real Prometheus scrape a cluster, and evaluate the chart's rules and the
// queries of its dashboard.
//
// Each minute of a rule becomes a second, and every group counts as active within six hours. Brokers
// and clients keep real time, so their longer timers, such as for idle connections, do not expire.
package alerts
