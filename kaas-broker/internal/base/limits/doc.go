// Package limits knows the resource limits of the process. It divides the memory between requests,
// caches and state, and the file descriptors between partitions and connections.
package limits
