package storagetest

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

func verificationTests() []test {
	return []test{
		{name: "a verification is void after a marker", run: func(s *scene) {
			p := s.take()
			data(1, 0, 0, 1)(s, p)
			verified, open := p.Verify(1, 0)
			if !open {
				s.Fatal("no transaction is open")
			}
			ends(1, 0, true)(s, p)
			s.want(s.tryVerified(p, verified, 1, 0, 1), storage.ErrInvalidTransaction)
			verified, open = p.Verify(1, 0)
			if open {
				s.Fatal("a transaction is open")
			}
			must.Succeed(s.T, s.tryVerified(p, verified, 1, 0, 1))
		}},
		{name: "a verification stands after a marker of another producer", run: func(s *scene) {
			p := s.take()
			verified, _ := p.Verify(1, 0)
			ends(2, 0, true)(s, p)
			must.Succeed(s.T, s.tryVerified(p, verified, 1, 0, 0))
		}},
		{name: "a verification is void after a marker of an unknown producer", run: func(s *scene) {
			p := s.take()
			verified, _ := p.Verify(1, 0)
			ends(1, 0, true)(s, p)
			s.want(s.tryVerified(p, verified, 1, 0, 0), storage.ErrInvalidTransaction)
		}},
		{name: "a verification of another epoch, producer or partition", run: func(s *scene) {
			p := s.take()
			verified, _ := p.Verify(1, 0)
			s.want(s.tryVerified(p, verified, 1, 1, 0), storage.ErrInvalidTransaction)
			s.want(s.tryVerified(p, verified, 2, 0, 0), storage.ErrInvalidTransaction)
			p = s.handedOver(p)
			s.want(s.tryVerified(p, verified, 1, 0, 0), storage.ErrInvalidTransaction)
		}},
		{name: "an add stands after an earlier marker only", run: func(s *scene) {
			s.config.VerifyTransactions = false
			p := s.take()
			verified, _ := p.Verify(1, 1)
			decided(1, 1, true, 10, false)(s, p)
			s.want(s.tryVerified(p, verified.Added(10), 1, 1, 0), storage.ErrInvalidTransaction)
			must.Succeed(s.T, s.tryVerified(p, verified.Added(11), 1, 1, 0))
		}},
		{name: "an added partition begins at sequence 0", run: func(s *scene) {
			p := s.take()
			verified, _ := p.Verify(1, 3)
			s.want(s.tryVerified(p, verified.Added(0), 1, 3, 1), storage.ErrOutOfOrderSequence)
			must.Succeed(s.T, s.tryVerified(p, verified.Added(0), 1, 3, 0))
		}},
		{name: "open means this epoch", run: func(s *scene) {
			p := s.take()
			data(1, 3, 0, 1)(s, p)
			for epoch := range int16(6) {
				if _, open := p.Verify(1, epoch); open != (epoch == 3) {
					s.Fatalf("epoch %d: open %t", epoch, open)
				}
			}
		}},
		{name: "verification switched off", run: func(s *scene) {
			s.config.VerifyTransactions = false
			p := s.take()
			must.Succeed(s.T, tryAppend(p, Transactional(s, 1, 0, 0, 1)))
			s.want(tryAppend(p, Sequenced(s, 1, 0, 1, 1)), storage.ErrInvalidTransaction)
			must.Succeed(s.T, p.Handover(context.Background()))
		}},
	}
}

func (s *scene) tryVerified(p *storage.Partition, v storage.Verification, id int64, epoch int16, sequence int32) error {
	s.Helper()
	return tryAppendWith(p, Transactional(s, id, epoch, sequence, 1), storage.AppendOptions{Verified: v})
}
