package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
)

// clockTicks is how many of the kernel's units of CPU time make a second; Linux has told programs
// 100 on every architecture for decades.
const clockTicks = 100

// cpuTime is what a process has used so far, in user and kernel mode.
func cpuTime(pid int) (time.Duration, error) {
	fields, err := launch.Stat(pid)
	if err != nil {
		return 0, err
	}
	// Fields 14 and 15 of the whole line; these begin with field 3.
	user, err1 := strconv.ParseInt(fields[11], 10, 64)
	system, err2 := strconv.ParseInt(fields[12], 10, 64)
	return time.Duration(user+system) * time.Second / clockTicks, errors.Join(err1, err2)
}

// exactCPUTime is cpuTime with the resolution of the scheduler, instead of 10 ms.
func exactCPUTime(pid int) (time.Duration, error) {
	const schedulerClock = 2
	var used unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|schedulerClock), &used) // the id that clock_getcpuclockid(3) returns
	return time.Duration(used.Nano()), err
}

// Lines of /proc/PID/status.
const (
	residentNow  = "VmRSS:"
	residentPeak = "VmHWM:"
)

// memoryOf is a process's resident memory in bytes, now or at its peak.
func memoryOf(pid int, line string) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for entry := range strings.Lines(string(text)) {
		rest, found := strings.CutPrefix(entry, line)
		if !found {
			continue
		}
		kibibytes, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(rest), " kB"), 10, 64)
		return kibibytes << 10, err
	}
	return 0, fmt.Errorf("no %s in the process's status", line)
}

// openFiles counts a process's descriptors.
func openFiles(pid int) (int, error) {
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	return len(entries), err
}

// sleep waits for a duration, unless ctx ends first.
func sleep(ctx context.Context, wait time.Duration) error {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
