package clientconfig

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
)

// User returns the name whose password the client authenticates with. It is empty if there is none,
// or if the settings are invalid, which connecting reports.
func (f *File) User(ctx context.Context) string {
	c, err := f.load(ctx)
	if err != nil || f.isOwner() {
		return ""
	}
	options, _ := jaas.ClientOptions(c.resolved[keyJAAS])
	return options["username"]
}
