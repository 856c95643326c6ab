package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
)

// kafkaVersion is the Apache Kafka that kaas is compared with.
const kafkaVersion = "4.4.0"

// apacheLauncher runs Apache Kafka by the scripts in rigs/kafka, with the memory and garbage
// collector of Apache's own launcher.
type apacheLauncher struct {
	scripts   string   // folder with start.sh
	overrides []string // broker properties as key=value
}

// findScripts returns the folder of start.sh in the repository at root.
func findScripts(root string) (string, error) {
	scripts := filepath.Join(root, "rigs", "kafka")
	if _, err := os.Stat(filepath.Join(scripts, "start.sh")); err != nil {
		return "", fmt.Errorf("find the scripts that start Apache Kafka (-contestants kaas does without): %w", err)
	}
	return scripts, nil
}

func (a apacheLauncher) launch(dir, address string) (*launch.Process, error) {
	return launch.Apache{
		Script: filepath.Join(a.scripts, "start.sh"), Dir: dir, Address: address, Settings: a.overrides,
		Env: []string{"KAFKA_VERSION=" + kafkaVersion},
	}.Start()
}
