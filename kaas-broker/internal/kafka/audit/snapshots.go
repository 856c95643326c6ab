package audit

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// changeSnapshot covers `kaas snapshots create` and `delete`, and `kaas backups adopt`. The result of
// a creation is that it has started.
func (c changes) changeSnapshot(request *kmsg.AlterPartitionAssignmentsRequest, response *kmsg.AlterPartitionAssignmentsResponse) {
	change, _, _ := adminapi.Get[adminapi.SnapshotChange](&request.UnknownTags)
	outcome, _, _ := adminapi.Get[adminapi.Outcome](&response.UnknownTags)
	var details string
	switch create := change.Create; {
	case change.DryRun:
		return
	case create != nil && create.Import != nil:
		c.operation, details = "CreateSnapshot", "import=true"
	case change.Backup != nil:
		if change.Backup.Step == adminapi.BackupAdopt { // the other steps accompany a snapshot
			c.operation = "AdoptBackups"
			c.add("BACKUPS:"+change.Backup.Series, "backup="+strings.Join(change.Backup.Own, ","), cmp.Or(response.ErrorCode, outcome.ErrorCode))
		}
		return
	case create != nil:
		c.operation = "CreateSnapshot"
		details = fmt.Sprintf("keep=%v; replace=%t; allow_incomplete=%t", create.Keep, create.Replace, create.AllowIncomplete)
	case change.Delete != nil:
		c.operation, details = "DeleteSnapshot", fmt.Sprint("backed_up=", change.Delete.BackedUp)
	default:
		return
	}
	c.add("SNAPSHOT:"+change.Name, details, cmp.Or(response.ErrorCode, outcome.ErrorCode))
}
