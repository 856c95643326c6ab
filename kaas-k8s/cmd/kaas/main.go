// Command kaas is the program of the container image: the broker of kaas-broker, its subcommands,
// and what a broker in a pod of a StatefulSet does beside them. Without the variable POD_NAME it is
// the plain kaas, except that it follows the variables of Kafka's images (docs/start/container.md).
package main

import (
	"os"

	_ "golang.org/x/crypto/x509roots/fallback" // the image has no authorities, and token issuers are asked over https

	"github.com/kaas-rs/kaas/kaas-broker/command"
	"github.com/kaas-rs/kaas/kaas-k8s/identity"
)

// entrypoint is the path of this program in the image.
const entrypoint = "/kaas"

func main() {
	environ := os.Environ()
	os.Exit(command.Main(os.Args[1:], environ, os.Stdin, os.Stdout, os.Stderr, platform(environ)))
}

// platform is a machine outside of a pod.
func platform(environ []string) *command.Platform {
	p := &pod{}
	if !identity.IsPod(environ) {
		return &command.Platform{Telemetry: p.export, KafkaImage: true, Container: os.Args[0] == entrypoint}
	}
	return &command.Platform{Environ: p.identify, Prepare: p.prepare, Telemetry: p.export, Beside: p.beside, KafkaImage: true}
}
