// Package launch starts kaas and Apache Kafka as processes, for the tests and the benchmark.
package launch

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Kaas is the command line of a kaas broker.
type Kaas struct {
	Binary string
	Flags  []string
	// Settings are broker settings as key=value. Flags follow them on the command line.
	Settings []string
	// Env is added to the environment, as KEY=value.
	Env []string
	// OpenFiles limits the broker's file descriptors; 0 keeps the inherited limit.
	OpenFiles int
}

// Arguments follow the program's name.
func (k Kaas) Arguments() (arguments []string) {
	for _, setting := range k.Settings {
		arguments = append(arguments, "--override", setting)
	}
	return append(arguments, k.Flags...)
}

// Start returns before the broker listens. The broker appends its output to the file log.
func (k Kaas) Start(log string) (*Process, error) {
	line := append([]string{k.Binary}, k.Arguments()...)
	if k.OpenFiles > 0 {
		line = append([]string{"sh", "-c", fmt.Sprintf(`ulimit -n %d && exec "$0" "$@"`, k.OpenFiles)}, line...)
	}
	command := exec.Command(line[0], line[1:]...) //nolint:noctx // Process.End ends it
	// kaas would take the variables of the tests for settings.
	command.Env = slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "KAAS_") })
	command.Env = append(command.Env, k.Env...)
	return Start(command, log)
}

// Apache is an Apache Kafka broker that the script rigs/kafka/start.sh runs.
type Apache struct {
	Script  string
	Dir     string // for its data and server.log
	Address string
	// Settings are broker properties as key=value.
	Settings []string
	// Env is added to the script's environment, as KEY=value.
	Env []string
}

// Start returns before the broker listens.
func (a Apache) Start() (*Process, error) {
	_, port, err := net.SplitHostPort(a.Address)
	if err != nil {
		return nil, err
	}
	command := exec.Command(a.Script, append([]string{a.Dir, port}, a.Settings...)...) //nolint:noctx // Process.End ends the broker
	command.Env = append(os.Environ(), a.Env...)
	pidFile := filepath.Join(a.Dir, "pid")
	release, err := atExit(`kill -KILL "$(cat "$0")"`, pidFile)
	if err != nil {
		return nil, err
	}
	p, err := Start(command, filepath.Join(a.Dir, "start.log"))
	if err != nil {
		release()
		return nil, err
	}
	p.pidFile, p.release = pidFile, release
	return p, nil
}

// ControllerOffset is the distance from an Apache Kafka broker's port to its controller's.
const ControllerOffset = 10000

// FirstBrokerPort begins the range for the brokers of tests.
const FirstBrokerPort = 20000

// Ports is the size of the range that [Reserve] searches.
const Ports = 2700

// Reserve finds a free loopback address with a port from first on, whose controller port is free
// too. The reservation is the UDP port of the same number: it keeps other callers from taking the
// address while its broker is stopped. The range must lie below the ephemeral ports.
func Reserve(first int) (address string, reservation io.Closer, err error) {
	for _, i := range rand.Perm(Ports) {
		address = net.JoinHostPort("127.0.0.1", strconv.Itoa(first+i))
		if reservation, err = new(net.ListenConfig).ListenPacket(context.Background(), "udp", address); err != nil {
			continue
		}
		if free(address) && free(Shift(address, ControllerOffset)) {
			return address, reservation, nil
		}
		_ = reservation.Close()
	}
	return "", nil, fmt.Errorf("no free port from %d to %d", first, first+Ports-1)
}

func free(address string) bool {
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	return err == nil && listener.Close() == nil
}

// Shift adds an offset to the port of an address.
func Shift(address string, offset int) string {
	host, port, _ := net.SplitHostPort(address)
	number, _ := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(number+offset))
}
