package main

import (
	"fmt"
	"slices"
	"strings"
)

const exceptionsFile = "api/exceptions.txt"

// readExceptions returns the accepted changes. In the file, each is followed by a line that begins
// with "reason:".
func readExceptions(path string) ([]string, error) {
	lines, err := readLines(path)
	if err != nil {
		return nil, err
	}
	var changes []string
	for pair := range slices.Chunk(lines, 2) {
		reason, found := strings.CutPrefix(pair[len(pair)-1], "reason:")
		if len(pair) != 2 || !found || reason == "" {
			return nil, fmt.Errorf(`%s: %q needs a line "reason: ..." below it`, exceptionsFile, pair[0])
		}
		changes = append(changes, pair[0])
	}
	return changes, nil
}

// judgeChanges reports each change without an exception, and each exception without a change.
func judgeChanges(changes, exceptions []string) (problems []string) {
	for _, change := range changes {
		if !slices.Contains(exceptions, change) {
			problems = append(problems, "incompatible with "+change)
		}
	}
	for _, exception := range exceptions {
		if !slices.Contains(changes, exception) {
			problems = append(problems, "stale entry in "+exceptionsFile+": "+exception)
		}
	}
	return problems
}
