package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// image makes kaas behave as the Kafka image that it replaces. See docs/start/install.md.
type image struct {
	variables *kafkaVariables
	// file is the properties file that is mounted where a Kafka image reads one, or empty.
	file    string
	bitnami bool
	// clients and brokers are the users of Bitnami's variables.
	clients, brokers map[string]auth.Secret

	builder *builder // receives the image's defaults; set by applyTo
	active  bool     // the configuration was written for a Kafka image
}

// The data directories of the Kafka images when log.dirs is not set.
const (
	confluentDataDir = "/var/lib/kafka/data"
	bitnamiDataDir   = "/bitnami/kafka/data"
)

// dataDirs lists each of them, followed by the parents at which compose files mount a volume.
var dataDirs = [][]string{
	{confluentDataDir, "/var/lib/kafka"},
	{bitnamiDataDir, "/bitnami/kafka", "/bitnami"},
	{"/tmp/kraft-combined-logs"},
	{"/tmp/kafka-logs"},
}

// bitnamiConfigDirs are where Bitnami's image finds mounted files, the stronger first.
var bitnamiConfigDirs = []string{"/bitnami/kafka/config/", "/opt/bitnami/kafka/config/"}

func newImage(in Input, variables *kafkaVariables) *image {
	if file := firstFile(in, bitnamiConfigDirs, "server.properties"); file != "" {
		return &image{variables: variables, file: file, bitnami: true}
	}
	file := firstFile(in, []string{"/mnt/shared/config/"}, "server.properties")
	return &image{variables: variables, file: file, bitnami: variables.forBitnami()}
}

// firstFile returns the file of that name in the first directory that has one, or "". A file that
// cannot be read counts, so that its reader reports why.
func firstFile(in Input, dirs []string, name string) string {
	for _, dir := range dirs {
		if _, err := in.ReadFile(dir + name); !errors.Is(err, fs.ErrNotExist) {
			return dir + name
		}
	}
	return ""
}

// addTo adds what the variables say, without the settings that a KAAS_ variable replaces.
func (m *image) addTo(all *settings, own []setting) {
	all.problems = append(all.problems, m.variables.problems...)
	all.warnings = append(all.warnings, m.variables.warnings...)
	all.add(slices.DeleteFunc(slices.Clone(m.variables.settings), func(given setting) bool {
		return slices.ContainsFunc(own, func(other setting) bool {
			return slices.ContainsFunc(groups, func(group []string) bool {
				return slices.Contains(group, given.key) && slices.Contains(group, other.key)
			})
		})
	}))
}

// applyTo adds the defaults of the Kafka images, if the configuration was written for one.
func (m *image) applyTo(b *builder) {
	m.builder = b
	if len(m.variables.followed) == 0 && m.file == "" {
		m.applyBare()
		return
	}
	m.active = true
	fallback := confluentDataDir
	if m.bitnami {
		fallback = bitnamiDataDir
		m.fallBack("controller.listener.names", "CONTROLLER", Origin{})
	}
	m.applyDataDir(fallback)
	m.applyListeners()
	for _, name := range []string{"CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"} {
		if id := m.scriptValue(name); id.raw != "" {
			m.fallBack(keyClusterID, strings.TrimRight(id.raw, "="), id.origin) // a UUID in base64
		}
	}
	m.refuseQuorum()
}

// applyBare serves a container without Kafka's variables as Apache's image does. Its records outlast a
// restart, unless it asks for memory. Without any settings it also listens on all addresses, because
// the loopback address could not be reached through a published port.
func (m *image) applyBare() {
	if !m.builder.in.KafkaImage || !m.builder.in.Container {
		return
	}
	configured := slices.ContainsFunc(m.builder.settings.names(), func(key string) bool { return key != keyLogLevel && key != keyLogFormat })
	if !configured {
		m.fallBack("listeners", "PLAINTEXT://:9092", Origin{})
		m.fallBack("advertised.listeners", "PLAINTEXT://localhost:9092", Origin{})
	}
	if !m.anySet(keyMemoryBytes, keyNodeID) { // a broker of a cluster has to name the shared directory
		m.applyDataDir(confluentDataDir)
	}
}

// applyDataDir prefers a directory on a volume to the fallback. The variables cannot tell Apache's
// image from Confluent's, and data outside of a volume is lost with the container.
func (m *image) applyDataDir(fallback string) {
	if m.anySet(keyDataDir, "log.dirs", "log.dir") {
		return
	}
	mounts, _ := m.builder.in.ReadFile("/proc/self/mountinfo") // without it, nothing counts as mounted
	chosen := ""
	for _, paths := range dataDirs {
		mounted := slices.ContainsFunc(paths, func(path string) bool { return isMountPoint(string(mounts), path) })
		if mounted && (chosen == "" || paths[0] == fallback) {
			chosen = paths[0]
		}
	}
	m.fallBack("log.dirs", cmp.Or(chosen, fallback), Origin{})
}

func isMountPoint(mountinfo, path string) bool {
	const mountPoint = 4 // the field, see proc_pid_mountinfo(5)
	for line := range strings.Lines(mountinfo) {
		if fields := strings.Fields(line); len(fields) > mountPoint && fields[mountPoint] == path {
			return true
		}
	}
	return false
}

// applyListeners binds the advertised ports, as Apache's and Confluent's images do, or else Kafka's
// default.
func (m *image) applyListeners() {
	const key = "advertised.listeners"
	advertised, err := parseEndpoints(m.builder.text(key))
	if err != nil || m.bitnami && len(advertised) == 1 && advertised[0].name == string(ProtocolPlaintext) {
		m.fallBack("listeners", "PLAINTEXT://:9092", Origin{})
		return
	}
	bound := make([]string, len(advertised))
	for i, end := range advertised {
		bound[i] = endpoint{end.name, "0.0.0.0", end.port}.String()
	}
	m.fallBack("listeners", strings.Join(bound, ","), m.builder.origin(key))
}

// refuseQuorum refuses a node of a Kafka cluster. Each container would become a cluster of its own,
// and clients would find different data depending on the broker that they ask first.
func (m *image) refuseQuorum() {
	for _, key := range []string{"controller.quorum.voters", "controller.quorum.bootstrap.servers"} {
		if nodes := len(splitList(m.builder.text(key))); nodes > 1 && !m.anySet(keyNodeID) {
			m.builder.reject(m.builder.origin(key), fmt.Errorf("%w: %s names %d nodes. The brokers of a kaas cluster share one data directory, and each has its own %s",
				ErrNotServed, key, nodes, Variable(keyNodeID)))
		}
	}
}

func (m *image) anySet(keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { _, set := m.builder.winners[key]; return set })
}

// fallBack sets a key that no source has set.
func (m *image) fallBack(key, text string, origin Origin) {
	if !m.anySet(key) {
		m.builder.winners[key] = setting{key, text, origin}
		m.builder.tell(key, text)
	}
}
