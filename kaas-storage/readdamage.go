package storage

// Damage returns the first *CorruptionError that a read of this leadership has found, or nil. Appends
// and reads of other offsets continue.
func (p *Partition) Damage() error {
	if found := p.damage.Load(); found != nil {
		return found
	}
	return nil
}
