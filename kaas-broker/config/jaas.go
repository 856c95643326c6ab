package config

import (
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/keystore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/secrets"
)

// loginModules maps Kafka's login modules to the beginning of the names of their mechanisms.
var loginModules = map[string]string{
	kafkaSecurity + "plain.PlainLoginModule":             MechanismPlain,
	kafkaSecurity + "scram.ScramLoginModule":             "SCRAM",
	kafkaSecurity + "oauthbearer.OAuthBearerLoginModule": MechanismOAuth,
	"com.sun.security.auth.module.Krb5LoginModule":       "GSSAPI",
}

// The JAAS options, and their beginnings, with which a broker authenticates itself to another.
var (
	clientOptions  = []string{"username", "password", "tokenauth", "serviceName", "clientId", "clientSecret", "scope"}
	clientPrefixes = []string{"unsecuredLogin", "extension_"}
)

// trustOptions are the JAAS options for the TLS connection to an issuer (KIP-768). kaas verifies the
// host name whatever they say.
var trustOptions = []string{
	"ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.type", "ssl.truststore.certificates",
	"ssl.protocol", "ssl.endpoint.identification.algorithm",
}

// jaasSettings are what a JAAS configuration says about the clients of one mechanism.
type jaasSettings struct {
	users     map[string]auth.Secret
	issuerCAs func() (*x509.CertPool, error)
}

func (j jaasSettings) empty() bool { return len(j.users) == 0 && j.issuerCAs == nil }

// jaas reads the JAAS configuration of a mechanism where Kafka does: from the key with the names of
// listener and mechanism, else from the JAAS file.
func (b *builder) jaas(listener, mechanism string) jaasSettings {
	own := scope{strings.ToLower(listener), strings.ToLower(mechanism)}.key(keyJAAS)
	key := b.mechanismKey(listener, mechanism, keyJAAS)
	var entries []jaas.Entry
	var err error
	switch file := b.listenerKey(listener, keyJAASFile); {
	case key != own && b.text(file) != "":
		key = file
		entries, err = b.jaasSection(b.text(file), listener)
	case b.text(key) != "":
		entries, err = jaas.Parse(b.text(key))
	}
	var found jaasSettings
	if err == nil {
		found, err = readJAAS(entries, mechanism)
	}
	if err == nil && !found.empty() && key != own && strings.HasSuffix(key, keyJAAS) {
		err = fmt.Errorf("%w: as in Kafka, its options count only in %s", ErrListener, own)
	}
	if err != nil {
		b.rejectOnce(b.origin(key), fmt.Errorf("%s: %w", key, err))
	}
	if !found.empty() {
		b.usedJAAS = append(b.usedJAAS, key)
	}
	return found
}

// jaasSection returns the section of a JAAS file that Kafka reads for a listener.
func (b *builder) jaasSection(path, listener string) ([]jaas.Entry, error) {
	data, err := b.in.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := userfile.TextWithComments(data, jaas.Comment)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	sections, err := jaas.ParseFile(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	const server = "KafkaServer"
	for _, name := range []string{strings.ToLower(listener) + "." + server, server} {
		if entries, found := sections[name]; found {
			return entries, refuseProperties(entries)
		}
	}
	return nil, nil // the file may be there for ZooKeeper
}

// refuseProperties refuses ${NAME} in a password of a JAAS file. Java replaces it by a system
// property, and here the reference itself would become the password.
func refuseProperties(entries []jaas.Entry) error {
	for _, entry := range entries {
		for option, value := range entry.Options {
			if strings.HasPrefix(option, "user_") && strings.Contains(value, "${") {
				return fmt.Errorf("%w: %.100q refers to a Java system property", ErrNotServed, option)
			}
		}
	}
	return nil
}

// readJAAS refuses every module and option that it does not know: each might restrict clients.
func readJAAS(entries []jaas.Entry, mechanism string) (jaasSettings, error) {
	found := jaasSettings{users: map[string]auth.Secret{}}
	for _, entry := range entries {
		family, known := loginModules[entry.Module]
		if !known {
			return found, fmt.Errorf("%w: login module %.200q: %s", ErrNotServed, entry.Module, noPlugins)
		}
		if !strings.HasPrefix(mechanism, family) {
			continue
		}
		for i := range entry.Names {
			if err := found.add(mechanism, entry, i); err != nil {
				return found, err
			}
		}
	}
	return found, nil
}

// add reads option number i of an entry.
func (j *jaasSettings) add(mechanism string, entry jaas.Entry, i int) error {
	option, options := entry.Names[i], entry.Options
	user, isUser := strings.CutPrefix(option, "user_")
	switch {
	case isUser && mechanism != MechanismPlain:
		return fmt.Errorf("%w: users for %s. Create them with kaas users add %s, and remove the user_ options", ErrNotServed, mechanism, user)
	case isUser && options[option] == "":
		return fmt.Errorf("user %q has an empty password", user)
	case isUser:
		j.users[user] = auth.Secret(options[option])
	case mechanism == MechanismOAuth && slices.Contains(trustOptions, option):
		j.issuerCAs = trustStore(options)
		return keystore.CheckType(options["ssl.truststore.type"])
	case option == "debug": // customary in JAAS files, and ignored by Kafka's login modules
	case slices.Contains(clientOptions, option):
	case !slices.ContainsFunc(clientPrefixes, func(prefix string) bool { return strings.HasPrefix(option, prefix) }):
		return fmt.Errorf("%w: %s; docs/security/authentication.md has the settings of %s", ErrNotServed, unknownOption(entry.Names, i), mechanism)
	}
	return nil
}

// unknownOption describes the first unknown option. After a secret, it may be the rest of that secret.
func unknownOption(names []string, i int) string {
	if i > 0 && (secrets.Named(names[i-1]) || strings.HasPrefix(names[i-1], "user_")) {
		return fmt.Sprintf("the JAAS option after %.100q, which is not shown because it may be part of that secret "+
			"(a quote in a value needs a backslash)", names[i-1])
	}
	return fmt.Sprintf("JAAS option %.100q", names[i])
}

// trustStore returns the reader of the trust store that JAAS options name, or nil.
func trustStore(options map[string]string) func() (*x509.CertPool, error) {
	path := options["ssl.truststore.location"]
	store := keystore.Settings{
		TrustStorePassword: auth.Secret(options["ssl.truststore.password"]), CAs: auth.Secret(options["ssl.truststore.certificates"]),
	}
	if path == "" && store.CAs == "" {
		return nil
	}
	return func() (*x509.CertPool, error) {
		if store.CAs != "" {
			return store.CertPool(nil)
		}
		data, err := userfile.ReadPromptly(path, userfile.MaxPEMBytes)
		if err != nil {
			return nil, err
		}
		pool, err := store.CertPool(data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		return pool, nil
	}
}

// checkJAASKeys warns of JAAS configurations that do not apply to clients. It refuses one that has
// users although its listener does not authenticate.
func (b *builder) checkJAASKeys(listeners []Listener, scopes map[string]scope) {
	for _, name := range slices.Sorted(maps.Keys(b.values.given)) {
		in, scoped := scopes[name]
		l, forClients := findListener(listeners, in.listener)
		if !strings.HasSuffix(name, keyJAAS) || slices.Contains(b.usedJAAS, name) || scoped && !forClients {
			continue
		}
		entries, _ := jaas.Parse(b.text(name))
		if found, _ := readJAAS(entries, MechanismPlain); scoped && l.SASL == nil && !found.empty() {
			b.reject(b.origin(name), fmt.Errorf("%w: %s has users, but protocol %s asks for no password", ErrListener, name, l.Protocol))
		}
		b.warn(b.origin(name), name, "has no effect: it says nothing about clients that kaas uses")
	}
}
