//go:build !kubernetes

package main

import "github.com/kaas-rs/kaas/kaas-broker/command"

// platform is a plain machine, whatever the environment says.
func platform([]string) *command.Platform { return &command.Platform{Telemetry: export} }
