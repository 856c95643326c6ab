package brokertest

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

const (
	host = "127.0.0.1"
	// adminListener serves this package's own requests when clients need TLS or must authenticate.
	adminListener  = "BROKERTEST"
	adminPrincipal = "User:ANONYMOUS"
	// clusterDataDir is only a name: the files of a cluster are in memory, too. It is absolute,
	// so that checks of the configuration do not depend on the working directory.
	clusterDataDir = "/brokertest"
)

// config is what the options say, over what suits a test.
func (b *Broker) config() (*config.Config, error) {
	listeners, overrides := b.listeners()
	overrides = append(overrides, "group.initial.rebalance.delay.ms=0", "group.streams.initial.rebalance.delay.ms=0")
	arguments := []string{"--health-addr", "off"}
	if b.cluster != nil {
		arguments = append(arguments, "--node-id", strconv.Itoa(int(b.id)), "--data-dir", clusterDataDir, "--peer-listener", host+":0")
		// With a write buffer, records would be acknowledged before a file hook sees their write.
		overrides = append(overrides, "kaas.storage.reserve.bytes=0", "kaas.journal.buffer.bytes=0")
	}
	if b.settings.remote != nil {
		arguments = append(arguments, "--remote-storage", "memory://brokertest")
		overrides = append(overrides, "remote.log.manager.task.interval.ms=1000", "log.retention.check.interval.ms=1000")
	}
	if b.settings.authorization {
		overrides = append(overrides, "authorizer.class.name="+config.StandardAuthorizer)
	}
	arguments = append(arguments, "--listeners", listeners)
	for _, override := range append(overrides, b.settings.overrides...) {
		arguments = append(arguments, "--override", override)
	}
	c, err := config.Load(config.Input{Args: arguments})
	switch {
	case err != nil:
		return nil, err
	case b.cluster == nil && c.Mode != config.ModeDev:
		return nil, fmt.Errorf("a broker in a test keeps everything in memory: leave out %s", c.DataDir)
	case b.cluster != nil && len(c.Volumes) > 0:
		return nil, errors.New("a cluster in a test keeps everything in memory: set no directory")
	case b.cluster != nil && c.Authorization.Enabled && !b.settings.authentication:
		return nil, errors.New("use the option brokertest.Authorization to turn on the ACLs of a cluster")
	}
	if b.settings.authentication {
		// Clients cannot be anonymous on their listener. Super users that Config names stay.
		c.Authorization.SuperUsers = append(c.Authorization.SuperUsers, adminPrincipal)
	}
	return c, nil
}

// listeners returns the value of --listeners, and the settings that it needs.
func (b *Broker) listeners() (listeners string, overrides []string) {
	s, protocol := &b.settings, b.settings.protocol()
	listeners = protocol + "://" + b.address
	if s.secured() {
		listeners += "," + adminListener + "://" + host + ":0"
		overrides = append(overrides, "listener.security.protocol.map="+protocol+":"+protocol+","+adminListener+":PLAINTEXT")
	}
	if s.authentication {
		overrides = append(overrides, "sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256,PLAIN", "kaas.sasl.plaintext.mechanisms=PLAIN")
	}
	if s.tls {
		overrides = append(overrides, "ssl.keystore.type=PEM", "ssl.keystore.certificate.chain="+string(s.certificate), "ssl.keystore.key="+string(s.key))
	}
	return listeners, overrides
}
