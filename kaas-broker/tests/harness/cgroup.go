package harness

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Container is the control groups of one broker, as a pod with limits has them. They are below those
// of this process, whose own limits thus still apply.
type Container struct {
	memory, cpu string // directories
	script      string
}

// NewContainer skips the test without root and cgroup v1. millicores may be 0 for no limit.
func NewContainer(t testing.TB, memoryBytes int64, millicores int) *Container {
	t.Helper()
	c := &Container{memory: newCgroup(t, "memory"), cpu: newCgroup(t, "cpu"), script: filepath.Join(t.TempDir(), "kaas")}
	c.LimitMemory(t, memoryBytes)
	c.LimitCPU(t, millicores)
	// A broker reads its limits at the start, so it must be in the groups before that.
	const script = "#!/bin/sh\nfor group in \"$MEMORY\" \"$CPU\"; do echo $$ >\"$group/cgroup.procs\" || exit; done\nexec \"$PROGRAM\" \"$@\"\n"
	if err := os.WriteFile(c.script, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	return c
}

func newCgroup(t testing.TB, controller string) string {
	t.Helper()
	own, _ := os.ReadFile("/proc/self/cgroup") // only Linux has it
	match := regexp.MustCompile(`(?m)[:,]` + controller + `(?:,[^:]*)?:(.*)$`).FindSubmatch(own)
	if match == nil {
		t.Skipf("needs the %s controller of cgroup v1", controller)
	}
	dir, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup", controller, string(match[1])), "kaas-test-") //nolint:usetesting // it is a cgroup
	if err != nil {
		t.Skipf("needs root: %v", err)
	}
	t.Cleanup(func() {
		Eventually(t, 10*time.Second, func() error { return os.Remove(dir) })
	})
	return dir
}

// Options returns o for a broker that starts in the container.
func (c *Container) Options(t testing.TB, o Options) Options {
	t.Helper()
	if o.Binary == "" {
		o.Binary = Binary(t)
	}
	o.Env = append(slices.Clone(o.Env), "MEMORY="+c.memory, "CPU="+c.cpu, "PROGRAM="+o.Binary)
	o.Binary = c.script
	return o
}

// LimitMemory takes effect on the broker's budget at its next start.
func (c *Container) LimitMemory(t testing.TB, bytes int64) {
	t.Helper()
	err := errors.Join(writeNumber(c.memory, "memory.limit_in_bytes", bytes), writeNumber(c.memory, "memory.swappiness", 0))
	if err != nil {
		t.Fatal(err)
	}
}

// LimitCPU takes effect at once; 0 is no limit.
func (c *Container) LimitCPU(t testing.TB, millicores int) {
	t.Helper()
	const microsecondsPerMillicore = 100 // in the default period
	quota := int64(millicores * microsecondsPerMillicore)
	if millicores == 0 {
		quota = -1
	}
	if err := writeNumber(c.cpu, "cpu.cfs_quota_us", quota); err != nil {
		t.Fatal(err)
	}
}

// RequestCPU sets the container's share of a busy machine.
func (c *Container) RequestCPU(t testing.TB, millicores int) {
	t.Helper()
	const sharesPerCore = 1024
	if err := writeNumber(c.cpu, "cpu.shares", int64(millicores*sharesPerCore/1000)); err != nil {
		t.Fatal(err)
	}
}

// PeakMemory is the most that the container has used, in bytes and with its page cache.
func (c *Container) PeakMemory() int64 {
	text, _ := os.ReadFile(filepath.Join(c.memory, "memory.max_usage_in_bytes"))
	peak, _ := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	return peak
}

func writeNumber(dir, file string, number int64) error {
	return os.WriteFile(filepath.Join(dir, file), []byte(strconv.FormatInt(number, 10)), 0)
}
