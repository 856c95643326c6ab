package schema

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/apiserver"
)

const status = `{"status": {
	"observedGeneration": 1, "topicId": "4f0a1f6e-9d55-4c39-9f6d-0f6d3a8a1c11", "topicName": "Orders", "partitionCount": 6,
	"volume": "bulk,premium", "partitionsToMove": 2, "partitionsOutsideSpec": 1, "volumeAssignments": {"0": "bulk", "1": "premium"},
	"conditions": [{
		"type": "Ready", "status": "True", "reason": "Created", "message": "", "lastTransitionTime": "2026-01-02T03:04:05Z", "observedGeneration": 1
	}]
}}`

func declare(partitions string) string {
	return "{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: with-status}, spec: {topicName: Orders, " + partitions + "}}"
}

// lowerThanStatus declares fewer partitions than a topic got whose author had left the number to
// the brokers.
func lowerThanStatus(t *testing.T, server *apiserver.Server) {
	server.MustKubectl(t, declare(""), "apply", "-f", "-")
	server.MustKubectl(t, "", "patch", "kkt", "with-status", "--subresource=status", "--type=merge", "-p", status)
	output, err := server.Kubectl(t.Context(), declare("partitions: 5"), "apply", "-f", "-")
	if err == nil || !strings.Contains(output, "set that number or more") {
		t.Errorf("5 of 6 partitions: %v\n%s", err, output)
	}
	server.MustKubectl(t, declare("partitions: 6"), "apply", "-f", "-")
}

// columns checks what kubectl prints of a topic that has a status.
func columns(t *testing.T, server *apiserver.Server) {
	for _, c := range []struct {
		arguments   []string
		titles, row string
	}{
		{nil, "NAME TOPIC PARTITIONS READY REASON AGE", "with-status Orders 6 True Created"},
		{
			[]string{"-o", "wide"},
			"NAME TOPIC PARTITIONS READY REASON AGE VOLUME MOVING OUTSIDE SPEC TOPIC ID",
			"bulk,premium 2 1 4f0a1f6e-9d55-4c39-9f6d-0f6d3a8a1c11",
		},
	} {
		output := server.MustKubectl(t, "", append([]string{"get", "kkt", "with-status"}, c.arguments...)...)
		titles, row, _ := strings.Cut(output, "\n")
		if got := strings.Join(strings.Fields(titles), " "); got != c.titles {
			t.Errorf("titles %q, want %q", got, c.titles)
		}
		if got := strings.Join(strings.Fields(row), " "); !strings.Contains(got, c.row) {
			t.Errorf("row %q, want %q in it", got, c.row)
		}
	}
	if output := server.MustKubectl(t, "", "get", "kaas", "-o", "name"); !strings.Contains(output, "kafkatopic.kaas.rs/with-status") {
		t.Errorf("the category kaas lacks the topic:\n%s", output)
	}
}
