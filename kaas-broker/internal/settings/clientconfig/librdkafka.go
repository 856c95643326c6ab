package clientconfig

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

// This file translates the properties of librdkafka, which kcat and the clients for Python, .NET and
// others take, so that all other code sees only Java's. If a file has both names, Java's wins.

const (
	keyUsername     = "sasl.username"
	keyPassword     = "sasl.password"
	keyExtensions   = "sasl.oauthbearer.extensions"
	keyCAFile       = "ssl.ca.location"
	keyChainFile    = "ssl.certificate.location"
	keyPrivateFile  = "ssl.key.location"
	keyOAuthSecret  = "sasl.oauthbearer.client.secret"
	keyTrustStore   = "ssl.truststore.location"
	keyKeyStore     = "ssl.keystore.location"
	caFileOfSystems = "probe"
)

// javaNames has the properties that differ only in their names.
var javaNames = map[string]string{
	"metadata.broker.list":       keyServers,
	"sasl.mechanisms":            keyMechanism,
	"sasl.oauthbearer.client.id": keyClientID,
	keyOAuthSecret:               keyClientSecret,
	keyCAFile:                    keyTrustStore,
	"ssl.ca.pem":                 keyTrusted,
	"ssl.certificate.pem":        keyChain,
	"ssl.key.pem":                keyPrivate,
}

// literalKeys may have backslashes, which are no escapes for librdkafka.
var literalKeys = []string{keyUsername, keyPassword, keyOAuthSecret, keyCAFile, keyChainFile, keyPrivateFile}

// parseSettings reads client properties, and gives them Java's names. The last entry of a key wins.
func parseSettings(data []byte) (settings, error) {
	entries, err := properties.Parse(data)
	if err != nil {
		return nil, err
	}
	s := settings{}
	for _, entry := range entries {
		switch {
		case slices.Contains(literalKeys, entry.Key):
			s[entry.Key] = entry.Literal
		case entry.Err != nil:
			return nil, fmt.Errorf("line %d: %w", entry.Line, entry.Err)
		default:
			s[entry.Key] = entry.Value
		}
	}
	s.useJavaNames()
	return s, nil
}

func (s settings) useJavaNames() {
	if strings.TrimSpace(s[keyCAFile]) == caFileOfSystems {
		delete(s, keyCAFile)
	}
	if s[keyCAFile] != "" && s[keyTrustStore] == "" {
		s["ssl.truststore.type"] = "PEM"
	}
	for name, javaName := range javaNames {
		if strings.TrimSpace(s[javaName]) == "" {
			s.rename(name, javaName)
		}
		delete(s, name)
	}
	if strings.EqualFold(strings.TrimSpace(s[keyHostnameCheck]), "none") {
		s[keyHostnameCheck] = ""
	}
}

// joinCredentials moves librdkafka's credentials into sasl.jaas.config. It must follow the config
// providers, because it quotes the values.
func (s settings) joinCredentials() error {
	username, password, extensions := strings.TrimSpace(s[keyUsername]), strings.TrimSpace(s[keyPassword]), s[keyExtensions]
	delete(s, keyUsername)
	delete(s, keyPassword)
	delete(s, keyExtensions)
	options := map[string]string{}
	switch {
	case s[keyJAAS] != "":
	case strings.TrimSpace(s[keyMechanism]) == mechanismOAuth:
		for extension := range strings.SplitSeq(extensions, ",") {
			if name, value, is := strings.Cut(extension, "="); is {
				options["extension_"+strings.TrimSpace(name)] = strings.TrimSpace(value)
			}
		}
	case username != "" && password != "":
		options["username"], options["password"] = username, password
	case username+password != "" && strings.HasPrefix(s.protocol(), "SASL"):
		return errors.New("set both " + keyUsername + " and " + keyPassword)
	}
	if len(options) > 0 {
		s[keyJAAS] = formatJAAS(options)
	}
	return nil
}

// readKeyFiles puts the client's certificate and key into the settings, if TLS needs them. Java has
// no properties for these two files.
func (s settings) readKeyFiles() error {
	for _, names := range [][2]string{{keyChainFile, keyChain}, {keyPrivateFile, keyPrivate}} {
		file, inline := names[0], names[1]
		path := s[file]
		delete(s, file)
		if path == "" || s[inline] != "" || s[keyKeyStore] != "" || !strings.HasSuffix(s.protocol(), "SSL") {
			continue
		}
		data, err := userfile.Read(path, userfile.MaxPEMBytes)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		s[inline] = string(data)
	}
	return nil
}

// readStore reads a file, or the certificates of a directory such as /etc/ssl/certs, which have the
// hash of their subject as their names.
func readStore(path string) (data []byte, _ error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return userfile.Read(path, userfile.MaxPEMBytes)
	}
	files, _ := filepath.Glob(filepath.Join(path, "????????.[0-9]")) // without any, the caller finds no certificate
	for _, file := range files {
		certificate, err := userfile.Read(file, userfile.MaxPEMBytes)
		if err != nil {
			return nil, err
		}
		data = append(append(data, certificate...), '\n')
	}
	return data, nil
}
