package config

import (
	"errors"
	"os"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

// ErrHelp and ErrVersion end Load without a Config when --help or --version was asked for.
var (
	ErrHelp    = errors.New("help asked for")
	ErrVersion = errors.New("version asked for")
)

// Input is what Load reads. The zero value gives the defaults: dev mode on 127.0.0.1:9092.
type Input struct {
	// Args are the command line arguments without the program's name.
	Args []string
	// Environ has the form of os.Environ.
	Environ []string
	// ReadFile reads the properties file and others that settings come from; nil reads up to 1 MiB.
	ReadFile func(path string) ([]byte, error)
	// Hostname names this machine for listeners that bind all addresses; nil is os.Hostname.
	Hostname func() (string, error)
	// KafkaImage follows the variables, mounted files and defaults of the Apache, Confluent and
	// Bitnami images of Kafka. Without it such variables cause a warning.
	KafkaImage bool
	// Container says that the process runs in a container. With KafkaImage it then has a default
	// data directory. Without any settings it accepts clients on all addresses, as Apache's image does.
	Container bool
}

// Load reads all sources and checks everything. The error is ErrHelp, ErrVersion, or a
// *ProblemsError with every problem found.
func Load(in Input) (*Config, error) {
	if in.ReadFile == nil {
		in.ReadFile = properties.ReadFile
	}
	if in.Hostname == nil {
		in.Hostname = os.Hostname
	}
	arguments, err := parseArguments(in.Args)
	if err != nil {
		return nil, err
	}
	variables := parseEnvironment(in.Environ)
	all := newSettings()
	kafka := parseKafkaVariables(in.Environ)
	replaced := &image{variables: &kafkaVariables{}}
	if in.KafkaImage {
		replaced = newImage(in, kafka)
	} else {
		kafka.warnIgnored(all)
	}
	if path, named := propertiesFile(arguments, variables, replaced); path != "" {
		all.readFile(path, named, in.ReadFile)
	}
	replaced.addTo(all, variables.settings)
	all.add(variables.settings)
	all.add(arguments.settings)
	all.problems = append(append(all.problems, variables.problems...), arguments.problems...)
	all.warnings = append(all.warnings, variables.warnings...)

	resolved := all.resolve(in)
	b := &builder{settings: all, in: in, image: replaced, values: Values{given: all.parse()}}
	replaced.applyTo(b)
	config := b.build()
	all.redact(resolved)
	if err := all.err(); err != nil {
		return nil, err
	}
	b.show(config)
	config.Values, config.Warnings = b.values, all.warnings
	return config, nil
}

// propertiesFile returns the file to read and who named it.
func propertiesFile(a arguments, e environment, m *image) (string, Origin) {
	if a.file != "" {
		return a.file, Origin{Layer: LayerFlag, Name: "--config"}
	}
	if e.file == "" {
		return m.file, Origin{Layer: LayerFile, Name: m.file}
	}
	return e.file, Origin{Layer: LayerEnvironment, Name: fileVariable}
}
