package main

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// job is a row of the table.
type job struct {
	name    string
	minutes int // the estimate for two cores
	// tests is a regular expression for FOLDER:FUNCTION. In each setting, a Go test belongs to the first
	// job that matches it. It is empty if the command chooses its tests itself.
	tests string
	// marked restricts tests to those with the comment //testtier:race.
	marked bool
	// setting is empty for the jobs that together run every test once. The others repeat tests under
	// the condition that it names, such as another kernel.
	setting string
	// alone keeps other runners idle meanwhile.
	alone bool
	// needs are shell commands that print a reason and fail if the machine cannot run the job.
	needs []string
	// command is a bash script. {packages} stands for the folders of the job's tests, {run} for a
	// regular expression of their names, and {skip} for one of the other names in those folders.
	command string
}

// task is a job for one version of the code.
type task struct {
	job
	script string // the command with its tests
	key    string // equal keys share their results
	named  bool   // on the command line, which repeats it
}

// plan distributes the tests among the jobs. It fails if a test would be lost or run twice.
func plan(jobs []job, code source) ([]task, error) {
	type place struct {
		setting string
		test    test
	}
	taken := map[place]bool{}
	var tasks []task
	for _, j := range jobs {
		pattern, err := regexp.Compile(j.tests)
		if err != nil {
			return nil, fmt.Errorf("job %s: %w", j.name, err)
		}
		own := map[test]bool{}
		for _, t := range code.tests {
			at := place{j.setting, t}
			if j.tests != "" && !taken[at] && (t.marked || !j.marked) && pattern.MatchString(t.String()) {
				taken[at] = true
				own[t] = true
			}
		}
		script, err := expand(j, own, code.tests)
		if err != nil {
			return nil, fmt.Errorf("job %s: %w", j.name, err)
		}
		key := fmt.Sprintf("%x", sha256.Sum256([]byte(code.digest+script)))
		tasks = append(tasks, task{job: j, script: script, key: key})
	}
	for _, t := range code.tests {
		if !taken[place{test: t}] {
			return nil, fmt.Errorf("no job runs %s", t)
		}
	}
	return tasks, nil
}

// expand puts the job's own tests into its command.
func expand(j job, own map[test]bool, all []test) (string, error) {
	if j.tests != "" && len(own) == 0 {
		return "", fmt.Errorf("no test is left for %s", j.tests)
	}
	packages, run, skip := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for t := range own {
		packages["./"+t.dir] = true
		run[t.name] = true
	}
	for _, t := range all {
		if own[t] || !packages["./"+t.dir] {
			continue
		}
		// go test applies one expression to all of its packages.
		if run[t.name] {
			return "", fmt.Errorf("it cannot tell %s from its own test of that name; rename one", t)
		}
		skip[t.name] = true
	}
	selects := strings.Contains(j.command, "{run}") || strings.Contains(j.command, "{skip}")
	if j.setting == "" && len(skip) > 0 && !selects {
		return "", fmt.Errorf("it would also run %s, because its command has neither {run} nor {skip}", joined(skip, ", "))
	}
	return strings.NewReplacer(
		"{packages}", joined(packages, " "),
		"{run}", "^("+joined(run, "|")+")$",
		"{skip}", "^("+joined(skip, "|")+")$",
	).Replace(j.command), nil
}

func joined(set map[string]bool, separator string) string {
	return strings.Join(slices.Sorted(maps.Keys(set)), separator)
}
