//go:build kubernetes

package main

import (
	"os"

	_ "golang.org/x/crypto/x509roots/fallback" // the image has no CA certificates, and token issuers use HTTPS

	"github.com/kaas-rs/kaas/kaas-broker/command"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/identity"
)

// entrypoint is the path of this program in the image.
const entrypoint = "/kaas"

// platform is a pod if the variable POD_NAME is set. Otherwise it is a machine or a container that
// follows the variables of Kafka's images.
func platform(environ []string) *command.Platform {
	if !identity.IsPod(environ) {
		return &command.Platform{Telemetry: export, KafkaImage: true, Container: os.Args[0] == entrypoint}
	}
	p := &pod{teams: teamsFile{path: teamsPath}}
	return &command.Platform{Environ: p.identify, Prepare: p.prepare, Telemetry: p.export, Waiting: p.waiting, Beside: p.beside, KafkaImage: true}
}
