// Code generated from kaas-broker/internal/base/testtier/testtier.go. DO NOT EDIT.

// Package testtier lets a slow test name its tier in its first line. The environment variable TIER
// selects a tier, and each tier includes the earlier ones:
//
//	quick    the default: tests that name no tier, with few seeds
//	change   what CI runs for each change
//	nightly  what CI runs each night
//	soak     what takes minutes or hours, and runs only on request
//
// Without TIER, go test -run and -fuzz run every test that they match, up to the nightly tier.
//
// Modules share no internal package, so `make generate` copies this file into the others.
package testtier

import (
	"flag"
	"log"
	"os"
	"runtime/debug"
	"slices"
	"testing"
)

const (
	quick = iota
	change
	nightly
	soak
)

// Change skips a test that CI runs for each change, but that is too slow for `make test`.
func Change(t testing.TB) {
	t.Helper()
	if selected() < change {
		t.Skip("needs TIER=change")
	}
}

// Nightly skips a test that is too slow for each change.
func Nightly(t testing.TB) {
	t.Helper()
	if selected() < nightly && !named() {
		t.Skip("needs TIER=nightly")
	}
}

// Soak skips a test that is too slow for each night.
func Soak(t testing.TB) {
	t.Helper()
	if !Soaking() {
		t.Skip("needs TIER=soak")
	}
}

// NightlyWithRace is Nightly for a test that is slow only with the race detector.
func NightlyWithRace(t testing.TB) {
	t.Helper()
	if Race() {
		Nightly(t)
	}
}

// Short reports whether a test should take its smallest sample: in the quick tier, and with -short,
// which the race suite passes.
func Short() bool { return selected() == quick || testing.Short() }

// Long reports whether a test should try every case instead of a sample.
func Long() bool { return selected() >= nightly && !testing.Short() }

// Soaking reports whether the soak tier is selected.
func Soaking() bool { return selected() == soak }

// Race reports whether the test was built with the race detector.
func Race() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// selected reads TIER at each call, because go test caches results by what running tests read.
func selected() int {
	switch tier := os.Getenv("TIER"); tier {
	case "":
		if named() {
			return change
		}
	case "quick":
	case "change":
		return change
	case "nightly":
		return nightly
	case "soak":
		return soak
	default:
		log.Fatalf("TIER is %q: want quick, change, nightly or soak", tier)
	}
	return quick
}

// named reports whether the command line selects the tests instead of TIER.
func named() bool {
	return os.Getenv("TIER") == "" && flag.Lookup("test.run").Value.String()+flag.Lookup("test.fuzz").Value.String() != ""
}
