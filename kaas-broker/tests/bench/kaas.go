package main

import (
	"path/filepath"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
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
	// tlsAddress is that of a second listener, or empty.
	tlsAddress string
	// saslAddress is that of a listener with SASL and without TLS, or empty.
	saslAddress string
}

func (k kaasLauncher) launch(dir, address string) (*launch.Process, error) {
	health := "off"
	if k.health || k.profiles {
		health = healthAddress(address)
		k.overrides = append([]string{"kaas.debug.pprof=" + strconv.FormatBool(k.profiles)}, k.overrides...)
	}
	data := []string{"--data-dir", filepath.Join(dir, "data")}
	if k.node > 0 {
		data = []string{"--data-dir", k.shared, "--node-id", strconv.Itoa(k.node)}
		if err := initCluster(k.shared); err != nil {
			return nil, err
		}
	}
	listeners := "PLAINTEXT://" + address
	if k.tlsAddress != "" {
		listeners += ",SSL://" + k.tlsAddress
	}
	if k.saslAddress != "" {
		listeners += ",SASL_PLAINTEXT://" + k.saslAddress
	}
	return launch.Kaas{
		Binary: k.binary, Settings: k.overrides, OpenFiles: k.files,
		Flags: append(data, "--listeners", listeners, "--health-addr", health),
		// Most of the 10,000 partitions are idle. A variable, because earlier builds refuse an unknown flag.
		Env: []string{"KAAS_OPEN_FILES_PER_PARTITION=1"},
	}.Start(filepath.Join(dir, "server.log"))
}

// initCluster does what kaas init does. It does not run the program, because earlier builds lack that
// command.
func initCluster(dir string) error {
	c, err := config.Load(config.Input{Args: []string{"--data-dir", dir}})
	if err == nil {
		_, err = stores.Init(stores.Options{Config: c})
	}
	return err
}

// healthAddress is where a kaas that is watched serves its health, below the ports of all brokers.
func healthAddress(address string) string { return launch.Shift(address, -launch.Ports) }

// tail is the end of a log file, for an error message.
func tail(path string) string { return launch.Tail(path, 2000) }
