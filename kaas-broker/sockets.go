package broker

import (
	"context"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/closefirst"
)

// openNetwork leaves a network of the options alone. Sockets are opened before the volumes' types
// are known, so they are tracked on every file system.
func (b *Broker) openNetwork(context.Context) error {
	o := &b.options
	b.tcp = closefirst.New(o.OpenFiles, b.log)
	if o.OpenFiles > 0 && o.Listen == nil && o.Dial == nil {
		o.Listen, o.Dial = b.tcp.Listen, b.tcp.Dial
	}
	return nil
}

// closeSocketsFirstOnNFS is called regularly, because a volume can be mounted late.
func (b *Broker) closeSocketsFirstOnNFS() {
	for _, f := range b.stores.FileSystems() {
		if f.Type == "nfs4" || f.Type == "nfs" && strings.Contains(","+b.stores.MountOf(f).Mount.Options, ",vers=4") {
			b.tcp.Activate()
			return
		}
	}
}
