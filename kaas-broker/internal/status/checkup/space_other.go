//go:build !linux && !darwin

package checkup

// shareSpace is not needed here, because the durable modes need Linux or macOS.
func shareSpace(_, _ string) (bool, error) { return false, nil }
