package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// ForeignLimit returns the entity of a limit that another cluster has described. The error is that
// which AlterClientQuotas would have for it.
func ForeignLimit(entity []kmsg.DescribeClientQuotasResponseEntryEntity, limit kmsg.DescribeClientQuotasResponseEntryValue) (auth.Entity, error) {
	wanted := kmsg.AlterClientQuotasRequestEntry{Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: limit.Key, Value: limit.Value}}}
	for _, part := range entity {
		wanted.Entity = append(wanted.Entity, kmsg.AlterClientQuotasRequestEntryEntity(part))
	}
	return judgeQuota(&wanted)
}
