package audit

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// cloneTopic covers `kaas topics clone`. It records the start and a failure, but not the requests for
// the progress.
func (c changes) cloneTopic(request *kmsg.CreateTopicsRequest, response *kmsg.CreateTopicsResponse) {
	clone, _, _ := adminapi.Get[adminapi.CloneTopic](&request.UnknownTags)
	state, _, _ := adminapi.Get[adminapi.CloneState](&response.UnknownTags)
	if clone.DryRun || !state.Started && state.ErrorCode == 0 {
		return
	}
	c.operation = "CloneTopic"
	details := "source=" + clone.Source
	if clone.Snapshot != "" {
		details += "; snapshot=" + clone.Snapshot
	}
	if clone.Import != nil && clone.Import.GroupsOnly {
		details += "; groups_only=true"
	}
	c.add(Topic(clone.Target), fmt.Sprintf("%s; groups=%t", details, clone.Groups), state.ErrorCode)
}
