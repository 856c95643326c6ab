package display

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/mirror/mirrorapi"
)

// MirrorUrgency ranks the state of a mirrored topic: the higher, the more attention it needs.
func MirrorUrgency(state mirrorapi.State) int {
	return slices.Index([]mirrorapi.State{
		mirrorapi.Promoted, mirrorapi.Mirroring, mirrorapi.Paused, mirrorapi.Copying, mirrorapi.Promoting,
		mirrorapi.Stalled, mirrorapi.Blocked, mirrorapi.Failed,
	}, state)
}
