package main

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestGrowthRowsHaveDistinctNames(t *testing.T) {
	seen := map[string]bool{}
	for _, row := range growthRows("") {
		if seen[row.name] {
			t.Errorf("two rows are named %q, and would share their results", row.name)
		}
		seen[row.name] = true
	}
}

func TestGrowthReportNamesMissedTargetsAndFailures(t *testing.T) {
	rows := []growthRow{{name: "steep", scope: oneItem}, {name: "slow", scope: allItems}, {name: "refused", scope: oneItem}}
	report := growthReport{Costs: map[string]growthCosts{
		nameKaas:       {"steep": {{CPU: 1}, {CPU: 4, Elapsed: 5}}, "slow": {{CPU: 1}, {CPU: 10, Elapsed: 5}}, "refused": {{CPU: 1}, {Error: "no"}}},
		nameKafkaCache: {"slow": {{CPU: 1}, {CPU: 10}}},
	}}
	for i, want := range [][]string{
		{"steep", "one", "1.00", "4.00", "4.00", "", "", "5.00", "growth"},
		{"slow", "all", "1.00", "10.0", "10.0", "10.0", "1.00", "5.00", "ratio"},
		{"refused", "one", "", "", "", "", "", "", "not measured"},
	} {
		if got := report.cells(rows[i]); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if err := report.failures(rows); err == nil || !strings.HasSuffix(err.Error(), "refused: no") {
		t.Errorf("the failures are %v", err)
	}
}

func TestErrorOfOnePartitionFailsARequest(t *testing.T) {
	response := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: make([]kmsg.FetchResponseTopicPartition, 2)}}}
	if err := firstErrorIn(reflect.ValueOf(response)); err != nil {
		t.Fatal(err)
	}
	response.Topics[0].Partitions[1].ErrorCode = kerr.OffsetOutOfRange.Code
	if err := firstErrorIn(reflect.ValueOf(response)); !errors.Is(err, kerr.OffsetOutOfRange) {
		t.Errorf("got %v", err)
	}
}
