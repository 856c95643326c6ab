package protocol

// ClientGone reports whether the client has closed or reset the connection. The request's context
// ends only when the server has read that far, so a request that has waited behind others needs
// both to tell that it may be outdated. It does not block, and is false except for sockets on
// Linux.
func (r *Request) ClientGone() bool {
	if r.exchange == nil || r.exchange.socket == nil {
		return false
	}
	reset, finished, _ := r.exchange.socket.peerState()
	return reset || finished
}
