// Package fullvolume runs brokers on small real file systems until these have no space, no inodes or
// no file descriptors left. Tests that need to mount one are skipped without root.
package fullvolume
