// Package snapshots owns the files of snapshots: where they are on a volume, their inventory, and
// how they are published, listed, read and removed. It does not decide when a snapshot is made, and
// the log engine fills the directories of partitions.
//
// Each volume, and a separate cluster directory, has this layout:
//
//	.kaas-snapshots/NAME/          a snapshot; .attempt.ID/ while it is made, .removed.ID/ at its end
//	    inventory.json             the Inventory, which differs between volumes only in Volume
//	    part.@NODE.json            the partitions that one broker has linked on this volume
//	    TOPIC/ID/PARTITION/        a partition; PARTITION.epoch-EPOCH/ while a leadership fills it
//	    __cluster/                 the cluster directory, on the volume that holds it
//
// An import is a snapshot without partitions, from which topics of a backup are cloned. It has:
//
//	    fetch/                     what kaas topics restore is downloading
//	    copy/N/                    the verified part of the backup's directory of one volume
//	    used.TOPIC_ID              an attempt has used this reserved id
//	.kaas-snapshots/.reserved.TOPIC_ID  a Reservation
//
// Only what the inventory names counts, so the files of a replaced leader do no harm. A snapshot
// exists if the volume of the cluster directory has it: it appears there last, and disappears there
// first. Most of its files are hard links to live segments, and must never be changed.
package snapshots
