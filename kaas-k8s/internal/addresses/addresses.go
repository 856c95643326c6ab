package addresses

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const (
	pollInterval = time.Second
	maxFileBytes = 64 << 10
)

// File is the file of one broker. It is not safe for concurrent use.
type File struct {
	Path   string
	Logger zerolog.Logger

	last    map[string]declare.Address
	failing bool
}

// Read returns the addresses by listener. A missing file has none. An unreadable one is logged, and
// the last addresses stay.
func (f *File) Read() map[string]declare.Address {
	addresses, err := parse(f.Path)
	switch {
	case err != nil && !f.failing:
		f.Logger.Warn().Err(err).Str("file", f.Path).Msg("the addresses to advertise cannot be read; the last ones stay")
	case err == nil && !maps.Equal(addresses, f.last):
		f.last = addresses
		f.Logger.Info().Interface("addresses", addresses).Msg("clients are sent to new addresses")
	}
	f.failing = err != nil
	return f.last
}

// Follow calls advertise whenever the addresses differ from those read last, until ctx ends.
func (f *File) Follow(ctx context.Context, advertise func(map[string]declare.Address)) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollInterval):
		}
		if last := f.last; !maps.Equal(last, f.Read()) {
			advertise(f.last)
		}
	}
}

// Pending returns what the operator still waits for before clients can reach a listener, such as a
// load balancer, or "". Unlike the other methods, it is safe for concurrent use.
func (f *File) Pending(listener string) string {
	why, err := userfile.ReadPromptly(f.Path+"."+strings.ToLower(listener)+".pending", maxFileBytes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err.Error()
	}
	return strings.TrimSpace(string(why))
}

func parse(path string) (map[string]declare.Address, error) {
	data, err := userfile.ReadPromptly(path, maxFileBytes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	text, err := userfile.Text(data)
	if err != nil {
		return nil, err
	}
	addresses := map[string]declare.Address{}
	for line := range strings.FieldsSeq(text) {
		listener, address, _ := strings.Cut(line, "=")
		host, portText, _ := net.SplitHostPort(address) // both are empty after an error
		port, err := strconv.ParseUint(portText, 10, 16)
		if err != nil || host == "" || port == 0 {
			return nil, fmt.Errorf("%q is not LISTENER=HOST:PORT", line)
		}
		addresses[listener] = declare.Address{Host: host, Port: uint16(port)}
	}
	return addresses, nil
}
