// Package overload runs brokers in control groups, as pods with limits, and gives them more work or
// state than fits. They must only become slow, or refuse growth. Virtual time has no run queue and
// no OOM killer, so these are real processes. The tests need root and cgroup v1, and skip without.
package overload
