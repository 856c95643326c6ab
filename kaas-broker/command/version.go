package command

import (
	"regexp"
	"runtime/debug"
)

const brokerModule = "github.com/kaas-rs/kaas/kaas-broker"

// pseudoVersion matches the version that the go command gives to a commit without a tag.
var pseudoVersion = regexp.MustCompile(`\d{14}-[0-9a-f]{12}`)

// A release build sets these with the linker's -X flag: see scripts/build-static.sh.
var stampedVersion, stampedCommit string

// version is the version of the release, else that of the module, else the commit.
func version() string {
	if stampedVersion != "" {
		return stampedVersion
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "devel"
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
				return module.Version
			}
		}
	}
	if isVersion(program) {
		return program
	}
	revision, modified := "", ""
	for _, setting := range info.Settings {
		switch {
		case setting.Key == "vcs.revision":
			revision = " " + setting.Value[:min(len(setting.Value), 12)]
		case setting.Key == "vcs.modified" && setting.Value == "true":
			modified = " with changes"
		}
	}
	return "devel" + revision + modified
}

func isVersion(text string) bool { return text != "" && text != "(devel)" }
