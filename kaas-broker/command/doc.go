// Package command is the program kaas, from its arguments to its exit code: what it prints and
// logs, signals, and the tuning of Go's runtime. The broker itself is package broker, and the
// subcommands are in internal/cli.
//
// [Main] runs once in a process, which is its own: it listens for signals, and a second SIGINT or
// SIGTERM ends the process. A module that adds something to the broker, such as Kubernetes, builds
// a kaas of its own with a [Platform]. Everything that Main starts has ended when it returns.
package command
