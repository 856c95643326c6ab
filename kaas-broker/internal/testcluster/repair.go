package testcluster

import (
	"context"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
)

// Repair runs kaas repair-volumes on the directories and the remote store of a broker's options.
func Repair(ctx context.Context, o broker.Options, mode repair.RemoteMode, choices repair.Choices, report func(line string)) error {
	directories := stores.Options{Config: o.Config, Memory: o.Memory, OpenVolume: o.OpenVolume, WrapFS: o.WrapFS, Logger: o.Logger}
	return repair.WithRemote(ctx, o.Config, mode, o.OpenRemoteStore, func(remote repair.Remote) error {
		choices.Remote = remote
		return repair.Volumes(ctx, directories, choices, report)
	})
}
