package api

import (
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// invalidConfig makes an error of package topicconfig an answer: its text is written for who sent
// the configuration.
func invalidConfig(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, topicconfig.ErrBadRequest):
		return refuse(kerr.InvalidRequest, "%s", oneLine(err))
	default:
		return refuse(kerr.InvalidConfig, "%s", oneLine(err))
	}
}

// invalidSetting does the same for settings of brokers, of which Kafka refuses
// nearly everything with INVALID_REQUEST.
func invalidSetting(err error) error {
	switch {
	case errors.Is(err, brokerconfig.ErrTooMuch):
		return refuse(kerr.PolicyViolation, "%s", err)
	case errors.Is(err, configdef.ErrUnknownKey) || errors.Is(err, topicconfig.ErrNotList):
		return refuse(kerr.InvalidConfig, "%s", err)
	default:
		return refuse(kerr.InvalidRequest, "%s", err)
	}
}

// invalidSubscription does the same for subscriptions to metrics of clients.
func invalidSubscription(err error) error {
	wrong := (*configdef.ValueError)(nil)
	if errors.Is(err, topicconfig.ErrNotList) || errors.As(err, &wrong) && wrong.Name == "match" {
		return refuse(kerr.InvalidConfig, "%s", err)
	}
	return refuse(kerr.InvalidRequest, "%s", err)
}

// oneLine is the text of an error that may be several joined: tools print it within a line.
func oneLine(err error) string {
	return strings.ReplaceAll(err.Error(), "\n", "; ")
}
