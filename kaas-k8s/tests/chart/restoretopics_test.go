package chart

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
)

// kaas refuses two different values of --backup or --host, so the Job must omit the chart's own.
func TestArgumentsOfATopicRestoreReplaceTheDefaults(t *testing.T) {
	for arguments, defaults := range map[string]string{
		"orders":                         "--backup=latest --host=kaas.kafka",
		"orders,--backup=2d":             "--host=kaas.kafka",
		"--backup,9a415648,orders":       "--host=kaas.kafka",
		"orders,--host=other":            "--backup=latest",
		"orders,--host,other,--backup=1": "",
		"my--backup,--,--backup,--host":  "--backup=latest --host=kaas.kafka",
	} {
		t.Run(arguments, func(t *testing.T) {
			t.Parallel()
			output, message, ok := runHelm(t, "template", "kaas", chartDir, "--namespace", "kafka", "--show-only", "templates/restore-topics.yaml",
				"--set", "backup.existingSecret=restic,backup.restoreTopics={"+arguments+"}")
			if !ok {
				t.Fatal(message)
			}
			var job batchv1.Job
			parse(t, output).read(t, "Job/kaas-restore-topics", &job)
			got := strings.Join(job.Spec.Template.Spec.Containers[0].Args, " ")
			before, after, _ := strings.Cut(got, " --bootstrap-server ")
			if before != strings.TrimSpace("topics restore "+defaults) || !strings.HasSuffix(after, strings.ReplaceAll(arguments, ",", " ")) {
				t.Errorf("the Job has the arguments %s, want the defaults %q", got, defaults)
			}
		})
	}
}
