// Package enginetest tests and benchmarks the log engine through the public API of package storage.
package enginetest
