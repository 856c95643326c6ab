package adminapi

import "github.com/kaas-rs/kaas/kaas-controller/declare"

// Operation is the name of an operation whose request is a Q, and whose response is an A.
type Operation[Q, A any] string

// None is the request or the response of an operation that has none.
type None struct{}

// The operations. Each has a row in the table of package admin, with its ACL.
const (
	OpListBrokers   Operation[None, []BrokerRole]            = "ListBrokers"
	OpDrainBroker   Operation[DrainRequest, None]            = "DrainBroker"
	OpUndrainBroker Operation[DrainRequest, None]            = "UndrainBroker"
	OpListProblems  Operation[None, []declare.Problem]       = "ListProblems"
	OpCheckup       Operation[CheckupQuery, Checkup]         = "Checkup"
	OpListClients   Operation[ClientsQuery, ClientsResponse] = "ListClients"
	OpCloseClients  Operation[ClientsQuery, ClientsResponse] = "CloseClients"

	OpRepairPartition   Operation[RepairRequest, RepairResponse] = "RepairPartition"
	OpListPlacements    Operation[None, []Placement]             = "ListPlacements"
	OpListDeletedTopics Operation[None, []DeletedTopic]          = "ListDeletedTopics"
	OpRestoreTopic      Operation[RestoreRequest, RestoredTopic] = "RestoreTopic"
	OpCloneTopic        Operation[CloneTopic, CloneState]        = "CloneTopic"

	OpListSnapshots  Operation[SnapshotQuery, SnapshotList]           = "ListSnapshots"
	OpCreateSnapshot Operation[SnapshotRequest[CreateSnapshot], None] = "CreateSnapshot"
	OpDeleteSnapshot Operation[SnapshotRequest[DeleteSnapshot], None] = "DeleteSnapshot"
	OpChangeBackup   Operation[BackupChange, None]                    = "ChangeBackup"

	OpChangeMirror          Operation[MirrorChange, None]                = "ChangeMirror"
	OpDescribeMirrors       Operation[MirrorQuery, []MirrorStatus]       = "DescribeMirrors"
	OpCheckMirror           Operation[MirrorCheck, []Finding]            = "CheckMirror"
	OpListLocalRecords      Operation[LocalRecordsQuery, []LocalRecords] = "ListLocalRecords"
	OpListInheritedSettings Operation[None, InheritedSettings]           = "ListInheritedSettings"
)
