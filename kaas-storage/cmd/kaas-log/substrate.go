package main

import (
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-storage/storagecheck"
)

func substrate(ctx context.Context, args []string, s streams) (err error) {
	var o storagecheck.Options
	set := newFlags("substrate", storagecheck.Help("kaas-log substrate"), s)
	o.Flags(set)
	if o.Dir, err = parse(set, args, "a directory of the volume"); err != nil {
		return err
	}
	if err = storagecheck.Run(ctx, o, s.out, s.err); errors.Is(err, storagecheck.ErrUnsafe) {
		return errBad
	}
	return err
}
