package config

import "time"

// Shutdown limits a graceful shutdown.
type Shutdown struct {
	// Timeout bounds the whole shutdown; 0 means 25 s.
	Timeout time.Duration
	// Linger is how long a broker of a cluster keeps answering after it has handed its partitions
	// over, so that its clients get the new leaders (KIP-951). No setting changes it.
	Linger time.Duration
}

func (b *builder) shutdown() Shutdown {
	return Shutdown{Timeout: b.milliseconds(keyShutdownTimeout), Linger: 2 * time.Second}
}
