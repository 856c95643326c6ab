package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	ofGroupConfig = kmsg.ConfigResourceTypeGroupConfig
	groupSession  = "consumer.session.timeout.ms"
)

func (b *bench) alterGroup(id string, changes ...change) int16 {
	b.t.Helper()
	return b.alter(alterRequest(1, alterResource(ofGroupConfig, id, changes...)))[0].ErrorCode
}

func TestLimitsOfGroupSettings(t *testing.T) {
	b := newBench(t)
	longer := set(groupSession, "50000")
	for id, want := range map[string]int16{
		strings.Repeat("g", 512): 0, strings.Repeat("g", 513): kerr.PolicyViolation.Code, "\xff": kerr.InvalidRequest.Code,
	} {
		if code := b.alterGroup(id, longer); code != want {
			t.Errorf("an id of %d bytes: code %d, want %d", len(id), code, want)
		}
	}
	groups := b.policies.Current().Groups
	for i := 0; len(groups) < 10_000; i++ {
		groups[fmt.Sprint(i)] = map[string]string{groupSession: "55000"}
	}
	got := fmt.Sprint(b.alterGroup("new", longer), b.alterGroup("0", longer), b.alterGroup("0", unset(groupSession)), b.alterGroup("new", longer))
	if got != "44 0 0 0" {
		t.Errorf("at the limit, adding, changing, deleting and adding again: %s", got)
	}
}
