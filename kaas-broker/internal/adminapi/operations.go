package adminapi

import "github.com/kaas-rs/kaas/kaas-controller/declare"

// Operation has what both the command and the broker know of an operation whose request is a Q, and
// whose response is an A.
type Operation[Q, A any] struct {
	Name string
	// Repeatable allows a client or a forwarding broker to send the request again when the outcome of an
	// attempt is unknown.
	Repeatable bool
	// Slow means that it may take longer than franz-go waits for a usual response. It then travels on a
	// second connection, which kaas clients lists.
	Slow bool
}

// None is the request or the response of an operation that has none.
type None struct{}

// The operations. Each has a row in the table of package admin, with its ACL.
var (
	OpListBrokers   = Operation[None, []BrokerRole]{Name: "ListBrokers", Repeatable: true}
	OpDrainBroker   = Operation[DrainRequest, None]{Name: "DrainBroker", Repeatable: true}
	OpUndrainBroker = Operation[DrainRequest, None]{Name: "UndrainBroker", Repeatable: true}
	OpReportStatus  = Operation[None, BrokerReport]{Name: "ReportStatus", Repeatable: true, Slow: true}
	OpListProblems  = Operation[None, []declare.Problem]{Name: "ListProblems", Repeatable: true}
	OpCheckup       = Operation[CheckupQuery, Checkup]{Name: "Checkup", Repeatable: true}
	OpListClients   = Operation[ClientsQuery, ClientsResponse]{Name: "ListClients", Repeatable: true}
	OpCloseClients  = Operation[ClientsQuery, ClientsResponse]{Name: "CloseClients", Repeatable: true}

	// A repeated repair would lose the report of the first.
	OpRepairPartition   = Operation[RepairRequest, RepairResponse]{Name: "RepairPartition", Slow: true}
	OpListPlacements    = Operation[None, []Placement]{Name: "ListPlacements", Repeatable: true}
	OpListDeletedTopics = Operation[None, []DeletedTopic]{Name: "ListDeletedTopics", Repeatable: true}
	// A topic remembers the request that restored or cloned it.
	OpRestoreTopic = Operation[RestoreRequest, RestoredTopic]{Name: "RestoreTopic", Repeatable: true, Slow: true}
	OpCloneTopic   = Operation[CloneTopic, CloneState]{Name: "CloneTopic", Repeatable: true, Slow: true}

	OpListSnapshots  = Operation[SnapshotQuery, SnapshotList]{Name: "ListSnapshots", Repeatable: true}
	OpCreateSnapshot = Operation[SnapshotRequest[CreateSnapshot], None]{Name: "CreateSnapshot", Slow: true}
	OpDeleteSnapshot = Operation[SnapshotRequest[DeleteSnapshot], None]{Name: "DeleteSnapshot", Slow: true}
	OpChangeBackup   = Operation[BackupChange, None]{Name: "ChangeBackup", Slow: true}

	OpChangeMirror          = Operation[MirrorChange, None]{Name: "ChangeMirror"}
	OpDescribeMirrors       = Operation[MirrorQuery, []MirrorStatus]{Name: "DescribeMirrors", Repeatable: true}
	OpCheckMirror           = Operation[MirrorCheck, []Finding]{Name: "CheckMirror", Repeatable: true}
	OpListLocalRecords      = Operation[LocalRecordsQuery, []LocalRecords]{Name: "ListLocalRecords", Repeatable: true}
	OpListInheritedSettings = Operation[None, InheritedSettings]{Name: "ListInheritedSettings", Repeatable: true}
)
