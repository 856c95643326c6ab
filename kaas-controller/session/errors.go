package session

import (
	"errors"
	"net"

	"connectrpc.com/connect"

	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// Errors of a broker's session, in addition to those of package active.
var (
	// ErrNoSession means that a call needs a session with the controller, and there is none.
	ErrNoSession = errors.New("no session with a controller")

	errSilent      = errors.New("the other side has been silent")
	errMoved       = errors.New("another broker is controller")
	errReaddressed = errors.New("this broker has new addresses")
	errOutdated    = errors.New("the response is from a former controller")
	errMessage     = errors.New("message cannot be understood")
)

// Unanswered reports whether a call to another broker failed for lack of any answer. Unlike a
// refusal or an unknown host, that is no sign of a wrong address: a frozen broker looks the same.
func Unanswered(err error) bool {
	if lookup := (*net.DNSError)(nil); errors.As(err, &lookup) {
		return false
	}
	var timeout net.Error
	return errors.Is(err, errSilent) || (errors.As(err, &timeout) && timeout.Timeout())
}

// meanings maps Connect codes to the errors of package active that they stand for on the wire.
// Connect itself returns none of these codes.
func meanings() map[connect.Code]error {
	return map[connect.Code]error{
		connect.CodeAlreadyExists:      active.ErrReplaced,
		connect.CodeAborted:            active.ErrRejoined,
		connect.CodeFailedPrecondition: active.ErrNotJoined,
		connect.CodeOutOfRange:         active.ErrEnded,
	}
}

func encodeError(err error) error {
	for code, meaning := range meanings() {
		if errors.Is(err, meaning) {
			return connect.NewError(code, err)
		}
	}
	return err
}

func decodeError(err error) error {
	if meaning := meanings()[connect.CodeOf(err)]; err != nil && meaning != nil {
		return meaning
	}
	return err
}
