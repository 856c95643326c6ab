//go:build !linux

package enginetest_test

func diskFileSystems() []benchmarked { return nil }
