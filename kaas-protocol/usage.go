package protocol

import "time"

// Usage says how much memory a server's clients take, and what it has lately been short of. A zero
// time means never.
type Usage struct {
	// RequestBytes is what unanswered requests count against Limits.TotalInFlightBytes and
	// Limits.TotalPlainBytes.
	RequestBytes int64
	// ShortOfConnections is when a connection last waited for Config.ConnectionMemory.
	ShortOfConnections time.Time
	// ShortOfRequests is when a request last had waited a second for Limits.TotalPlainBytes, or a
	// response was dropped. Waits of Produce requests do not count, because the disk causes them.
	ShortOfRequests time.Time
	// ShortOfCPU is when a request or a TLS handshake last had waited a second for a turn.
	ShortOfCPU time.Time
	// BusiestAPI had the most work waiting at that time.
	BusiestAPI string
}

// Usage never blocks.
func (s *Server) Usage() Usage {
	records, _ := s.records.state()
	plain, waited := s.plain.state()
	responses, dropped := s.responses.state()
	u := Usage{RequestBytes: records + plain + responses, ShortOfRequests: waited}
	if dropped.After(waited) {
		u.ShortOfRequests = dropped
	}
	u.ShortOfConnections = s.admission.lastShortage()
	u.ShortOfCPU, u.BusiestAPI = s.turns.lastDelay()
	return u
}

// ConnectionBytes is what all connections count against Config.ConnectionMemory. It takes no lock, so
// that function may call it.
func (s *Server) ConnectionBytes() int64 { return s.admission.bytes.Load() }
