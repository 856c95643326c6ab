package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// kaasLauncher runs the broker of this repository with its defaults, in single mode unless it has a
// node id.
type kaasLauncher struct {
	binary string
	// health and profiles are served at healthAddress.
	health, profiles bool
	// files is how many files the broker may open; 0 leaves that as it is.
	files int
	// overrides are settings, each as KEY=VALUE.
	overrides []string
	// node is the broker's id in a cluster, and shared the directory of that; 0 and empty for a
	// single broker.
	node   int
	shared string
}

func (k kaasLauncher) launch(dir, address string) (process, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	health := []string{"--health-addr", "off"}
	if k.health || k.profiles {
		health = []string{"--health-addr", healthAddress(address), "--override", "kaas.debug.pprof=" + strconv.FormatBool(k.profiles)}
	}
	data := []string{"--data-dir", filepath.Join(dir, "data")}
	if k.node > 0 {
		data = []string{"--data-dir", k.shared, "--node-id", strconv.Itoa(k.node)}
	}
	arguments := slices.Concat(data, []string{"--listeners", "PLAINTEXT://" + address}, health)
	for _, setting := range k.overrides {
		arguments = append(arguments, "--override", setting)
	}
	program := k.binary
	if k.files > 0 {
		arguments = append([]string{"-c", fmt.Sprintf(`ulimit -n %d && exec "$0" "$@"`, k.files), k.binary}, arguments...)
		program = "sh"
	}
	command := exec.Command(program, arguments...) //nolint:noctx // outlives the function; server ends it
	command.Env = slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "KAAS_") })
	// Most of the 10,000 partitions are idle. A variable, because earlier builds refuse an unknown flag.
	command.Env = append(command.Env, "KAAS_OPEN_FILES_PER_PARTITION=1")
	logged := filepath.Join(dir, "server.log")
	log, err := os.OpenFile(logged, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("start kaas: %w", err)
	}
	return waitFor(command, logged), nil
}

// healthAddress is where a kaas that is watched serves its health: the same port in the next
// thousand.
func healthAddress(address string) string {
	host, port, _ := net.SplitHostPort(address)
	number, _ := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(number+1000))
}

// kaasProcess is a child of this process.
type kaasProcess struct {
	command *exec.Cmd
	logged  string
	ended   chan struct{}
}

func waitFor(command *exec.Cmd, logged string) *kaasProcess {
	p := &kaasProcess{command, logged, make(chan struct{})}
	go func() {
		defer close(p.ended)
		_ = command.Wait()
	}()
	return p
}

func (p *kaasProcess) pid() (int, error) { return p.command.Process.Pid, nil }

func (p *kaasProcess) failed() error {
	select {
	case <-p.ended:
		return errors.New("kaas ended: " + tail(p.logged))
	default:
		return nil
	}
}

func (p *kaasProcess) release() { <-p.ended }

// tail is the end of a log file, for an error message.
func tail(path string) string {
	const most = 2000
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return string(text[max(len(text)-most, 0):])
}
