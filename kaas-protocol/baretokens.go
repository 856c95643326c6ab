package protocol

import (
	"context"
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// Clients of Kafka 0.10, and others that ask for SaslHandshake v0, send the tokens of their
// mechanism with nothing but their size in front of them, and get the answers in the same form.
// Inside the server they are SaslAuthenticate requests.

// expectsBareToken reports whether the next frame is a token and no request.
func (l *saslSession) expectsBareToken() bool { return l.underWay() && l.bare }

// startBareToken starts the SaslAuthenticate request that a frame stands for.
func (c *connection) startBareToken(ctx context.Context, x *exchange) {
	message := kmsg.NewPtrSASLAuthenticateRequest()
	message.SASLAuthBytes = x.frame
	x.row = c.server.gate.rows[keySaslAuthenticate]
	x.request.Header = codec.RequestHeader{Key: keySaslAuthenticate}
	x.request.Message = message
	x.bare = true
	c.start(ctx, x)
}

// sendBareToken sends an answer without headers. A failure has no such form: the connection just
// ends.
func (o *outbox) sendBareToken(response *kmsg.SASLAuthenticateResponse) (int64, error) {
	token := response.SASLAuthBytes
	if response.ErrorCode != 0 && len(token) == 0 {
		return 0, nil
	}
	message := binary.BigEndian.AppendUint32(nil, uint32(len(token)))
	n, err := o.connection.stream.Write(append(message, token...))
	return int64(n), sendFailure(err)
}
