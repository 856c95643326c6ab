package main

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// programs are the folders of the programs that users run. The build tag kubernetes adds no
// command and no flag to the first.
var programs = []string{"kaas-broker/cmd/kaas", "kaas-storage/cmd/kaas-log", "kaas-operator/cmd/kaas-operator"}

// flagLine matches a flag and its shorthand in the table of a help text.
var flagLine = regexp.MustCompile(`(?m)^ {2}(?:(-\w), | {4})?(--[\w.-]+)`)

// readHelp builds the programs of a tree, and adds the commands and flags that their help lists.
func (g guard) readHelp(ctx context.Context, tree string, found names) error {
	for _, dir := range programs {
		if !exists(filepath.Join(tree, dir)) {
			continue
		}
		program, err := inventory.Build(ctx, filepath.Join(tree, dir), ".", g.scratch, nil)
		if err != nil {
			return err
		}
		if err := readCommand(ctx, program, nil, found); err != nil {
			return err
		}
	}
	return nil
}

// readCommand adds one command with its flags, and then its subcommands.
func readCommand(ctx context.Context, program string, words []string, found names) error {
	command := strings.Join(append([]string{filepath.Base(program)}, words...), " ")
	if found["command "+command] {
		return nil
	}
	help, err := exec.CommandContext(ctx, program, append(slices.Clip(words), "--help")...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("run %s --help: %w\n%s", command, err, help)
	}
	found.add("command", command)
	for _, subcommand := range parseHelp(command, string(help), found) {
		if err := readCommand(ctx, program, append(slices.Clip(words), subcommand), found); err != nil {
			return err
		}
	}
	return nil
}

// parseHelp adds the flags of a command, and returns the subcommands in its usage lines.
func parseHelp(command, help string, found names) (subcommands []string) {
	for _, match := range flagLine.FindAllStringSubmatch(help, -1) {
		for _, flag := range match[1:] {
			if flag != "" {
				found.add("flag", command, flag)
			}
		}
	}
	usageLine := regexp.MustCompile(`(?m)^(?:Usage:)? +` + regexp.QuoteMeta(command) + ` ([a-z][a-z-]*)(?: |$)`)
	for _, match := range usageLine.FindAllStringSubmatch(help, -1) {
		subcommands = append(subcommands, match[1])
	}
	return subcommands
}
