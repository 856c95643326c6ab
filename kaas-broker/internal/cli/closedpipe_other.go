//go:build !unix

package cli

import (
	"context"
	"os"
)

// awaitClosedPipe leaves it to the next write to find a closed pipe.
func awaitClosedPipe(context.Context, *os.File) error { return nil }
