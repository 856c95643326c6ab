package storage

import (
	"context"
	"fmt"
)

// ReportDamage stores a finding of Engine.PlanRepair as if a read had met it: see Damage. end is the
// offset after the last damaged record, or 0 for the end of the file's segment. After an error,
// this leader still reports the damage, and its next checkpoint stores it.
func (p *Partition) ReportDamage(ctx context.Context, f Finding, end int64) error {
	if end <= 0 {
		end = p.endOfFile(f.File)
	}
	p.damage.add(&CorruptionError{File: f.File, Offset: f.Offset, Cause: f.What}, end)
	if err := p.checkpointer.maintain(ctx, p.checkpointer.storeDamage); err != nil {
		return fmt.Errorf("store damage of %s: %w", p.label, err)
	}
	return nil
}
