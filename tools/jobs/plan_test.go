package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func thisRepository(t *testing.T) source {
	t.Helper()
	code, err := readSource(t.Context(), "../..")
	if err != nil {
		t.Fatal(err)
	}
	return code
}

func TestJobsHaveDistinctNamesAndFitTheLimit(t *testing.T) {
	seen := map[string]bool{}
	for _, j := range table() {
		if seen[j.name] || !regexp.MustCompile(`^[a-z0-9][a-z0-9.-]*$`).MatchString(j.name) {
			t.Errorf("%q is repeated, or no name for a folder and a workflow", j.name)
		}
		seen[j.name] = true
		if j.minutes < 1 || time.Duration(j.minutes)*time.Minute > jobLimit {
			t.Errorf("%s takes %d minutes; split it", j.name, j.minutes)
		}
		if strings.Contains(j.command, "scripts/nfs.sh") != strings.HasPrefix(j.name, "nfs-") {
			t.Errorf("%s: the workflow gives Debian to exactly the jobs nfs-*", j.name)
		}
	}
}

// runs judges by the finished command, as go test would, whether a task runs a test.
func runs(t task, candidate test) bool {
	if t.tests == "" {
		return false
	}
	fields := strings.FieldsFunc(t.script, func(r rune) bool { return strings.ContainsRune(" \n'\";", r) })
	inPackage := slices.Contains(fields, "./"+candidate.dir)
	if !strings.Contains(t.command, "{packages}") { // a script knows its folders
		inPackage = regexp.MustCompile(t.tests).MatchString(candidate.String())
	}
	listed := false
	if names := regexp.MustCompile(`\^\(([\w|]*)\)\$`).FindStringSubmatch(t.script); names != nil {
		listed = slices.Contains(strings.Split(names[1], "|"), candidate.name)
	}
	return inPackage && listed == strings.Contains(t.command, "{run}")
}

func TestANewTestRunsInExactlyOneJob(t *testing.T) {
	want := map[test]string{
		{dir: "kaas-new", name: "TestNew"}:                                    "unit-others",
		{dir: "kaas-broker/internal/new", name: "FuzzNew"}:                    "unit-broker",
		{dir: "kaas-broker/tests/new", name: "TestNew"}:                       "broker-others",
		{dir: "kaas-broker/tests/new", name: "TestNewMistakesAreFound"}:       "mistakes-others",
		{dir: "kaas-broker/tests/simulation", name: "TestNewBugIsFound"}:      "mistakes-cluster",
		{dir: "kaas-broker/tests/clients", name: "TestNew"}:                   "clients-others",
		{dir: "kaas-broker/tests/clients", name: "TestJavaOutlivesSomething"}: "clients-java",
		{dir: "kaas-broker/tests/cluster", name: "TestNewOnNFS"}:              "nfs-others",
		{dir: "kaas-k8s/tests/live", name: "TestNew"}:                         "kubernetes-others",
		{dir: "kaas-k8s/tests/new", name: "TestNew"}:                          "controllers",
		{dir: "tools/release", name: "TestNew"}:                               "install",
		{dir: "rigs/new", name: "TestNew"}:                                    "tools",
	}
	code := thisRepository(t)
	for added := range want {
		code.tests = append(code.tests, added)
	}
	tasks, err := plan(table(), code)
	if err != nil {
		t.Fatal(err)
	}
	for added, name := range want {
		var got []string
		for _, task := range tasks {
			if task.setting == "" && runs(task, added) {
				got = append(got, task.name)
			}
		}
		if !slices.Equal(got, []string{name}) {
			t.Errorf("%s runs in %v, want %s", added, got, name)
		}
	}
}

// The plan refuses a table that would lose or repeat a test; see TestPlan.
func TestEveryTestOfTheRepositoryRunsOnce(t *testing.T) {
	code := thisRepository(t)
	if !slices.Contains(code.tests, test{dir: "tools/jobs", name: t.Name()}) {
		t.Errorf("this test is not among the %d that were found", len(code.tests))
	}
	if _, err := plan(table(), code); err != nil {
		t.Fatal(err)
	}
}

func TestPlan(t *testing.T) {
	const command = "{packages} {run} {skip}"
	code := source{tests: []test{{dir: "a", name: "TestX", marked: true}, {dir: "a", name: "TestY"}, {dir: "b", name: "TestX"}}}
	rest := job{tests: ".", command: "{packages} {skip}"}
	for name, c := range map[string]struct {
		jobs []job
		want string // the commands, or the error
	}{
		"the first match wins": {[]job{{tests: "Y$", command: command}, rest}, "./a ^(TestY)$ ^(TestX)$; ./a ./b ^(TestY)$"},
		"a setting repeats tests": {
			[]job{rest, {tests: ".", marked: true, setting: "race", command: command}}, "./a ./b ^()$; ./a ^(TestX)$ ^(TestY)$",
		},
		"a lost test":              {[]job{{tests: "^a:"}, {tests: "^b:", setting: "race"}}, "no job runs b:TestX"},
		"a stale pattern":          {[]job{rest, {name: "late", tests: "Y$"}}, "job late: no test is left for Y$"},
		"a whole package is run":   {[]job{{tests: "Y$", command: "{packages}"}, rest}, "it would also run TestX"},
		"one name in two packages": {[]job{{tests: "^a:TestX", command: command}, rest}, "it cannot tell a:TestX from its own"},
	} {
		t.Run(name, func(t *testing.T) {
			tasks, err := plan(c.jobs, code)
			var got []string
			for _, task := range tasks {
				got = append(got, task.script)
			}
			if err != nil {
				got = append(got, err.Error())
			}
			if text := strings.Join(got, "; "); !strings.Contains(text, c.want) {
				t.Errorf("got %q, want %q", text, c.want)
			}
		})
	}
}
