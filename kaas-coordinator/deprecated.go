package coordinator

import "context"

// WriteOffsetMarker calls MarkOffsets.
//
// Deprecated: Use MarkOffsets.
func (c *Coordinator) WriteOffsetMarker(ctx context.Context, number int, m Marker) error {
	return c.MarkOffsets(ctx, number, m)
}
