package clientconfig

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
)

const mechanisms = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER"

func (s settings) checkMechanism() error {
	switch name := strings.TrimSpace(s[keyMechanism]); {
	case name == "":
		return errors.New("sasl.mechanism is missing: want " + mechanisms)
	case !slices.Contains([]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", mechanismOAuth}, name):
		return fmt.Errorf("%s: want %s", shown(keyMechanism, name), mechanisms)
	}
	return nil
}

// mechanism uses dial, which may be nil, to reach a token endpoint.
func (s settings) mechanism(dial Dialer) (sasl.Mechanism, error) {
	s = maps.Clone(s)
	if err := cmp.Or(s.checkMechanism(), s.translateStrimzi()); err != nil {
		return nil, err
	}
	options, err := jaas.ClientOptions(s["sasl.jaas.config"])
	if err != nil {
		return nil, fmt.Errorf("sasl.jaas.config: %w", err)
	}
	name := s["sasl.mechanism"]
	if name == mechanismOAuth {
		return s.bearer(options, dial)
	}
	user, password := options["username"], options["password"]
	if user == "" {
		return nil, errors.New(`sasl.jaas.config has no username: want ...LoginModule required username="NAME" password="SECRET"; ` +
			"on one line, or with a backslash at the end of each line but the last")
	}
	credentials := scram.Auth{User: user, Pass: password, IsToken: strings.EqualFold(options["tokenauth"], "true")}
	var mechanism sasl.Mechanism
	switch name {
	case "PLAIN":
		mechanism = plain.Auth{User: user, Pass: password}.AsMechanism()
	case "SCRAM-SHA-256":
		mechanism = credentials.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		mechanism = credentials.AsSha512Mechanism()
	}
	if password == "" {
		return nil, errors.New(`sasl.jaas.config has no password: want password="SECRET" before the semicolon`)
	}
	return mechanism, nil
}
