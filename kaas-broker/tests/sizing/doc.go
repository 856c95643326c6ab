// Package sizing measures the figures of docs/operate/sizing.md with broker processes and TLS
// clients. It has only benchmarks, which take under three minutes together:
//
//	go test -run '^$' -bench . -benchtime 1x ./sizing
//
// BenchmarkCost measures the memory and CPU time that each kind of load adds to a broker.
// BenchmarkExample runs the page's medium example under its memory limit, and kills a broker. It
// needs root and the memory controller of cgroup v1.
package sizing
