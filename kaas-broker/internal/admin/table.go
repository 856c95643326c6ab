package admin

import (
	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// table has a row for each operation.
var table = []row{
	bind(adminapi.OpListBrokers, (*call).listBrokers, nil, rule{acl: auth.Describe}),
	bind(adminapi.OpDrainBroker, (*call).drain, drainRecord("DrainBroker"), rule{acl: auth.Alter}),
	bind(adminapi.OpUndrainBroker, (*call).undrain, drainRecord("UndrainBroker"), rule{acl: auth.Alter}),
	// A report has the parts that Describe and DescribeConfigs allow.
	bind(adminapi.OpReportStatus, (*call).reportStatus, nil, rule{acl: checkedByFunction}),
	bind(adminapi.OpListProblems, (*call).listProblems, nil, rule{acl: auth.DescribeConfigs}),
	// Diagnostics also need Alter.
	bind(adminapi.OpCheckup, (*call).checkup, nil, rule{acl: auth.DescribeConfigs}),
	bind(adminapi.OpListClients, (*call).listClients, nil, rule{acl: auth.DescribeConfigs}),
	bind(adminapi.OpCloseClients, (*call).closeClients, closeRecord, rule{acl: auth.Alter}),

	bind(adminapi.OpRepairPartition, (*call).repairPartition, repairRecord, rule{acl: auth.Alter}),
	// Placements also need Describe, as DescribeLogDirs does, which names every topic too.
	bind(adminapi.OpListPlacements, (*call).listPlacements, nil, rule{acl: auth.DescribeConfigs, on: controller}),
	bind(adminapi.OpListDeletedTopics, (*call).listDeletedTopics, nil, rule{acl: auth.DescribeConfigs, on: controller}),
	// See authorizeRestore and authorizeClone.
	bind(adminapi.OpRestoreTopic, (*call).restoreTopic, restoreRecord, rule{acl: checkedByFunction, on: controller, hidesCauses: true}),
	bind(adminapi.OpCloneTopic, (*call).cloneTopic, cloneRecord, rule{acl: checkedByFunction, on: controller}),

	bind(adminapi.OpListSnapshots, (*call).listSnapshots, nil, rule{acl: auth.Describe, denial: listingSnapshots, on: controller}),
	bind(adminapi.OpCreateSnapshot, (*call).createSnapshot, creationRecord, rule{acl: auth.Alter, denial: changingSnapshots, on: controller}),
	bind(adminapi.OpDeleteSnapshot, (*call).deleteSnapshot, deletionRecord, rule{acl: auth.Alter, denial: changingSnapshots, on: controller}),
	bind(adminapi.OpChangeBackup, (*call).changeBackup, backupRecord, rule{acl: auth.Alter, denial: changingSnapshots, on: controller}),

	// A change needs Alter and not AlterConfigs: a mirror makes brokers connect to other hosts, and writes
	// topics and group offsets regardless of their ACLs.
	bind(adminapi.OpChangeMirror, (*call).changeMirror, mirrorRecord, rule{acl: auth.Alter, denial: changingMirrors, on: controller, hidesCauses: true}),
	bind(adminapi.OpDescribeMirrors, (*call).describeMirrors, nil, readingMirrors(auth.Describe)),
	bind(adminapi.OpListLocalRecords, (*call).listLocalRecords, nil, readingMirrors(auth.Alter)),
	// A check needs DescribeConfigs or Alter, and inherited settings DescribeConfigs on their topic.
	bind(adminapi.OpCheckMirror, (*call).checkMirror, nil, readingMirrors(checkedByFunction)),
	bind(adminapi.OpListInheritedSettings, (*call).listInheritedSettings, nil, readingMirrors(checkedByFunction)),
}

// The messages for clients that lack an ACL.
const (
	listingSnapshots  = "snapshots need an ACL on the cluster: Describe to list them, and Alter to change them"
	changingSnapshots = "creating or deleting a snapshot needs an ACL for Alter on the cluster"
	changingMirrors   = "changing a mirror needs an ACL for Alter on the cluster"
	describingMirrors = "describing mirrors needs an ACL for Describe on the cluster, a check for DescribeConfigs or Alter, and a resync for Alter"
)

func readingMirrors(acl auth.Operation) rule {
	return rule{acl: acl, denial: describingMirrors, on: controller, hidesCauses: true}
}
