package session

import (
	"net"
	"time"

	"github.com/rs/zerolog"
)

// An outage is logged as a warning after lateAfter, and then every lateAgain.
const (
	lateAfter = 10 * time.Second
	lateAgain = time.Minute
)

// outage logs the time without a session: when it begins, when it ends, and periodically in
// between. Logging each attempt would write several lines a second.
type outage struct {
	logger zerolog.Logger
	warnAt time.Time
}

func newOutage(logger zerolog.Logger) *outage {
	return &outage{logger: logger, warnAt: time.Now().Add(lateAfter)}
}

// ended logs the end of a session.
func (o *outage) ended(controller Controller, err error) {
	o.warnAt = time.Now().Add(lateAfter)
	o.logger.Info().Err(err).Int32("controller", controller.Node).Str("address", controller.Address).
		Msg("the session with the controller has ended; this broker looks for the controller")
}

// lasts notes that there is still no session. The address is empty if no controller is known.
func (o *outage) lasts(controller Controller, err error) {
	now := time.Now()
	if now.Before(o.warnAt) {
		return
	}
	o.warnAt = now.Add(lateAgain)
	if controller.Address == "" {
		o.logger.Warn().Msg("no broker is controller; look at the logs of the others")
		return
	}
	advice := "that must be reachable at the address that its --peer-listener gives"
	switch {
	case Unanswered(err):
		advice = "it does not answer: it may be frozen or overloaded, or a firewall drops the packets"
	case onlyItsMachine(controller.Address):
		advice = "only brokers on the same machine reach its address: if there are several, start each with --advertised-listeners"
	}
	o.logger.Warn().Err(err).Int32("controller", controller.Node).Str("address", controller.Address).
		Msg("this broker cannot join the controller; " + advice)
}

// onlyItsMachine reports whether an address is the default of a broker whose host name was not
// configured.
func onlyItsMachine(address string) bool {
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || (ip != nil && ip.IsLoopback()))
}
