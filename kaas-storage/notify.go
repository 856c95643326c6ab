package storage

// Watch sends to ch, without blocking, whenever the high watermark moves, a load from a file
// server or the remote store ends, or the leadership ends. Give ch a buffer of one. Call stop to
// unregister.
func (p *Partition) Watch(ch chan<- struct{}) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers[ch] = struct{}{}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.watchers, ch)
	}
}

// OnChange calls changed once, at the next event that Watch would report, unless stop comes first.
// changed runs under the partition's lock: it must not block, or use the partition.
func (p *Partition) OnChange(changed func()) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.onChange == nil {
		p.onChange = map[*func()]struct{}{}
	}
	p.onChange[&changed] = struct{}{}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.onChange, &changed)
	}
}

func (p *Partition) notify() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.notifyLocked()
}

func (p *Partition) notifyLocked() {
	for changed := range p.onChange {
		(*changed)()
	}
	clear(p.onChange)
	for ch := range p.watchers {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}
