package storage

// NoteAcknowledged records that an append is acknowledged without waiting until it is durable
// (acks=1). Call it after WaitWritten has returned nil.
func (p *Partition) NoteAcknowledged(t Ticket) {
	for t.group != nil {
		last := p.acknowledged.Load()
		if last != nil && last.end >= t.group.end || p.acknowledged.CompareAndSwap(last, t.group) {
			return
		}
	}
}

// Acknowledged returns a ticket whose WaitDurable returns when the high watermark has passed every
// append that NoteAcknowledged has recorded so far. Its Result is empty.
func (p *Partition) Acknowledged() Ticket { return Ticket{group: p.acknowledged.Load()} }
