package command

import (
	"regexp"
	"runtime/debug"
	"strings"
)

const brokerModule = "github.com/kaas-rs/kaas/kaas-broker"

// release is the version of kaas-broker/cmd/kaas in versions.yaml, which the chart and the manual
// name too.
const release = "v0.1.0"

// pseudoVersion matches the version that the go command gives to a commit without a tag.
var pseudoVersion = regexp.MustCompile(`\d{14}-[0-9a-f]{12}`)

// A release build sets these with the linker's -X flag: see scripts/build-static.sh.
var stampedVersion, stampedCommit string

// version is that of a release or a tag. Any other build is release with "-dev" and its commit.
func version() string {
	if stampedVersion != "" {
		return stampedVersion
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return release + "-dev"
	}
	return versionOf(info)
}

func versionOf(info *debug.BuildInfo) string {
	program := info.Main.Version
	// `go install ...@main` builds the broker that the program's go.mod pins, which can be older than
	// the program's commit. Only a tag guarantees that the pins are current.
	if !isVersion(program) || pseudoVersion.MatchString(program) {
		for _, module := range info.Deps {
			if module.Path == brokerModule && module.Replace == nil && isVersion(module.Version) {
				return named(module.Version)
			}
		}
	}
	if isVersion(program) {
		return named(program)
	}
	revision, modified := "", ""
	for _, setting := range info.Settings {
		switch {
		case setting.Key == "vcs.revision":
			revision = "+" + setting.Value[:min(len(setting.Value), 12)]
		case setting.Key == "vcs.modified" && setting.Value == "true":
			modified = ".dirty"
		}
	}
	return release + "-dev" + revision + modified
}

// named replaces the v0.0.0 that the go command gives to commits before the first tag.
func named(version string) string {
	if strings.HasPrefix(version, "v0.0.0-") && pseudoVersion.MatchString(version) {
		return release + "-dev+" + version[strings.LastIndex(version, "-")+1:]
	}
	return version
}

func isVersion(text string) bool { return text != "" && text != "(devel)" }
