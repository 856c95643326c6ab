package protocol

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

const defaultReloadInterval = 10 * time.Second

// certificates keep a TLS configuration in step with its files. A file system watch would miss the
// ways in which files are replaced (renames, links of mounted secrets), so the content is read and
// compared.
type certificates struct {
	config  TLSConfig
	log     zerolog.Logger
	current atomic.Pointer[tls.Config]
	// server is the listener's configuration. It stays the same, and with it the keys of session
	// tickets.
	server *tls.Config

	// tried is the content that was loaded, or failed to load, last. Only one goroutine reloads.
	tried [sha256.Size]byte
	// unreadable is the last error of reading, logged once.
	unreadable string
}

// Certificate returns the certificate that a listener presents to new connections. It is nil without
// TLS and for an unknown name. Callers must not change it.
func (s *Server) Certificate(listener string) *x509.Certificate {
	for _, l := range s.listeners {
		if l.config.Name == listener && l.certificates != nil {
			return l.certificates.current.Load().Certificates[0].Leaf
		}
	}
	return nil
}

// loadCertificates reads the files for the first time.
func loadCertificates(config TLSConfig, log zerolog.Logger) (*certificates, error) {
	c := &certificates{config: config, log: log}
	files, err := config.read()
	if err != nil {
		return nil, err
	}
	built, err := files.build(config)
	if err != nil {
		return nil, err
	}
	c.tried = files.sum()
	c.current.Store(built)
	c.server = &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return c.current.Load(), nil
		},
	}
	return c, nil
}

// watch reloads until the context ends.
func (c *certificates) watch(ctx context.Context) {
	interval := c.config.ReloadInterval
	if interval <= 0 {
		interval = defaultReloadInterval
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			c.reload()
		}
	}
}

// reload takes over changed files. While they cannot be read or do not fit together, as between the
// replacement of the certificate and that of its key, the configuration before stays in use.
func (c *certificates) reload() {
	files, err := c.config.read()
	if err != nil {
		if c.unreadable != err.Error() {
			c.unreadable = err.Error()
			c.log.Error().Err(err).Msg("cannot read the TLS files again, keeping the certificate in use")
		}
		return
	}
	c.unreadable = ""
	sum := files.sum()
	if sum == c.tried {
		return
	}
	c.tried = sum
	built, err := files.build(c.config)
	if err != nil {
		c.log.Error().Err(err).Msg("changed TLS files are not usable, keeping the certificate in use")
		return
	}
	c.current.Store(built)
	c.log.Info().Str("certificate", c.config.CertFile).Time("expires", built.Certificates[0].Leaf.NotAfter).
		Msg("reloaded the TLS certificate")
}

// tlsFiles are the contents of a TLSConfig's files.
type tlsFiles struct{ certificate, key, authorities []byte }

func (c TLSConfig) read() (files tlsFiles, err error) {
	var certificateErr, keyErr, authoritiesErr error
	files.certificate, certificateErr = c.readFile(c.CertFile)
	files.key, keyErr = c.readFile(c.KeyFile)
	files.authorities, authoritiesErr = c.ReadClientCAs()
	return files, errors.Join(certificateErr, keyErr, authoritiesErr)
}

func (c TLSConfig) readFile(path string) ([]byte, error) {
	if path == "" && c.Decoder != nil {
		return nil, nil
	}
	return userfile.ReadPromptly(path, userfile.MaxPEMBytes)
}

// ReadClientCAs returns what the server decodes as the CAs of client certificates: ClientCAFile as
// it is, the certificates of a directory's *.crt files as PEM, or nil if the name is empty.
func (c TLSConfig) ReadClientCAs() ([]byte, error) {
	path := c.ClientCAFile
	if path == "" {
		return nil, nil
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return userfile.ReadPromptly(path, userfile.MaxPEMBytes)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	var all []byte
	for _, entry := range entries {
		file := filepath.Join(path, entry.Name())
		if filepath.Ext(file) != ".crt" {
			continue
		}
		data, err := userfile.ReadPromptly(file, userfile.MaxPEMBytes)
		if err != nil {
			return nil, err
		}
		// Each file is decoded alone, because their encodings may differ.
		authorities, err := userfile.Certificates(data)
		if err != nil {
			return nil, fmt.Errorf("load client CAs from %s: %w", file, err)
		}
		for _, authority := range authorities {
			all = append(all, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: authority.Raw})...)
		}
	}
	if all == nil {
		return nil, fmt.Errorf("load client CAs: %s is a directory without *.crt files", path)
	}
	return all, nil
}

func (f tlsFiles) sum() [sha256.Size]byte {
	return sha256.Sum256(bytes.Join([][]byte{f.certificate, f.key, f.authorities}, []byte{0}))
}

func (f tlsFiles) build(c TLSConfig) (*tls.Config, error) {
	keyPair, certPool := userfile.KeyPair, userfile.CertPool
	if c.Decoder != nil {
		keyPair, certPool = c.Decoder.KeyPair, c.Decoder.CertPool
	}
	pair, err := keyPair(f.certificate, f.key)
	if err != nil {
		return nil, fmt.Errorf("load certificate and key%s: %w", fromFiles(c.CertFile, c.KeyFile), err)
	}
	config := &tls.Config{MinVersion: max(c.MinVersion, tls.VersionTLS12), MaxVersion: c.MaxVersion, Certificates: []tls.Certificate{pair}}
	if err := restrictCipherSuites(config, c.CipherSuites); err != nil {
		return nil, err
	}
	if c.ClientAuth == ClientAuthNone {
		return config, nil
	}
	config.ClientCAs, err = certPool(f.authorities)
	if err != nil {
		return nil, fmt.Errorf("load client CAs%s: %w", fromFiles(c.ClientCAFile), err)
	}
	config.ClientAuth = tls.RequireAndVerifyClientCert
	if c.ClientAuth == ClientAuthRequested {
		config.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return config, nil
}

// fromFiles names files in an error.
func fromFiles(paths ...string) string {
	paths = slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return path == "" })
	if len(paths) == 0 {
		return ""
	}
	return " from " + strings.Join(paths, " and ")
}
