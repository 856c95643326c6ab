package admin

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// RepairedTransaction is a transaction in one partition that a repair aborts, or finds incomplete.
type RepairedTransaction struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	ProducerID  int64  `json:"producerId"`
	FirstOffset int64  `json:"firstOffset"`               // -1 if only its coordinator has named it
	ID          string `json:"transactionalId,omitempty"` // empty if no coordinator lists the producer
	Done        bool   `json:"done"`                      // it is aborted in this partition
	// Fenced says that the producer had a transaction open there, which was aborted as a whole.
	Fenced bool `json:"fenced"`
}

// addTransactions merges what the broker has found in the log with what the coordinators have told
// it.
func (r *Repair) addTransactions(report *adminapi.RepairReport) {
	entry := func(list *[]RepairedTransaction, producerID int64) *RepairedTransaction {
		i := slices.IndexFunc(*list, func(t RepairedTransaction) bool { return t.ProducerID == producerID })
		if i < 0 {
			i, *list = len(*list), append(*list, RepairedTransaction{Topic: r.Topic, Partition: r.Partition, ProducerID: producerID, FirstOffset: -1})
		}
		return &(*list)[i]
	}
	for _, t := range report.Aborted {
		r.Aborted = append(r.Aborted, RepairedTransaction{
			Topic: r.Topic, Partition: r.Partition, ProducerID: t.ProducerID, FirstOffset: t.FirstOffset, Done: r.Done,
			ID: report.TransactionalIDs[t.ProducerID],
		})
	}
	for _, producerID := range report.Committed {
		entry(&r.Committed, producerID).ID = report.TransactionalIDs[producerID]
	}
	for _, t := range report.Unfinished {
		if t.Committed {
			entry(&r.Committed, t.ProducerID).ID = t.ID
		} else {
			aborted := entry(&r.Aborted, t.ProducerID)
			aborted.ID, aborted.Done, aborted.Fenced = t.ID, r.Done, t.Fenced
		}
	}
}
