//go:build !linux

package checkup

// shareSpace is not needed here, because the durable modes need Linux.
func shareSpace(_, _ string) (bool, error) { return false, nil }
