package config

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// image makes kaas behave as the Kafka image that it replaces. See docs/start/container.md.
type image struct {
	variables *kafkaVariables
	// file is the properties file that is mounted where a Kafka image reads one, or empty.
	file    string
	bitnami bool
	// clients and brokers are the users of Bitnami's variables.
	clients, brokers map[string]auth.Secret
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

// applyImage adds the defaults of the Kafka images, if the configuration was written for one.
func (b *builder) applyImage(m *image) {
	if len(m.variables.followed) == 0 && m.file == "" {
		b.applyBareImage()
		return
	}
	b.image = m
	fallback := confluentDataDir
	if m.bitnami {
		fallback = bitnamiDataDir
		b.fallBack("controller.listener.names", "CONTROLLER", Origin{})
	}
	b.imageDataDir(fallback)
	b.imageListeners()
	for _, name := range []string{"CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"} {
		if id := b.scriptValue(name); id.raw != "" {
			b.fallBack(keyClusterID, strings.TrimRight(id.raw, "="), id.origin) // a UUID in base64
		}
	}
	b.refuseQuorum()
}

// applyBareImage serves a container without any settings as Apache's image does. The default
// listener on the loopback address could not be reached through a published port.
func (b *builder) applyBareImage() {
	configured := slices.ContainsFunc(b.settings.names(), func(key string) bool { return key != keyLogLevel && key != keyLogFormat })
	if !b.in.KafkaImage || !b.in.Container || configured {
		return
	}
	b.fallBack("listeners", "PLAINTEXT://:9092", Origin{})
	b.fallBack("advertised.listeners", "PLAINTEXT://localhost:9092", Origin{})
	b.imageDataDir("")
}

// imageDataDir prefers a directory on a volume to the fallback. The variables cannot tell Apache's
// image from Confluent's, and data outside of a volume is lost with the container.
func (b *builder) imageDataDir(fallback string) {
	if b.anySet(keyDataDir, "log.dirs", "log.dir") {
		return
	}
	mounts, _ := b.in.ReadFile("/proc/self/mountinfo") // without it, nothing counts as mounted
	chosen := ""
	for _, paths := range dataDirs {
		mounted := slices.ContainsFunc(paths, func(path string) bool { return isMountPoint(string(mounts), path) })
		if mounted && (chosen == "" || paths[0] == fallback) {
			chosen = paths[0]
		}
	}
	if chosen == "" {
		chosen = fallback
	}
	if chosen != "" {
		b.fallBack("log.dirs", chosen, Origin{})
	}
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

// imageListeners binds the advertised ports, as Apache's and Confluent's images do, or else Kafka's
// default.
func (b *builder) imageListeners() {
	const key = "advertised.listeners"
	advertised, err := parseEndpoints(b.text(key))
	if err != nil || b.image.bitnami && len(advertised) == 1 && advertised[0].name == string(ProtocolPlaintext) {
		b.fallBack("listeners", "PLAINTEXT://:9092", Origin{})
		return
	}
	bound := make([]string, len(advertised))
	for i, end := range advertised {
		bound[i] = endpoint{end.name, "0.0.0.0", end.port}.String()
	}
	b.fallBack("listeners", strings.Join(bound, ","), b.origin(key))
}

// refuseQuorum refuses a node of a Kafka cluster. Each container would become a cluster of its own,
// and clients would find different data depending on the broker that they ask first.
func (b *builder) refuseQuorum() {
	for _, key := range []string{"controller.quorum.voters", "controller.quorum.bootstrap.servers"} {
		if nodes := len(splitList(b.text(key))); nodes > 1 && !b.anySet(keyNodeID) {
			b.reject(b.origin(key), fmt.Errorf("%w: %s names %d nodes. The brokers of a kaas cluster share one data directory, and each has its own %s",
				ErrNotServed, key, nodes, Variable(keyNodeID)))
		}
	}
}

func (b *builder) anySet(keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { _, set := b.winners[key]; return set })
}

// fallBack sets a key that no source has set.
func (b *builder) fallBack(key, text string, origin Origin) {
	if !b.anySet(key) {
		b.winners[key] = setting{key, text, origin}
		b.tell(key, text)
	}
}
