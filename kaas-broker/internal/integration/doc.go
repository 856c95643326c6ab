// Package integration tests whole brokers and clusters through the public API of package broker.
package integration
