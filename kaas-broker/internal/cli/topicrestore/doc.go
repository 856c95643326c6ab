// Package topicrestore brings topics of a backup into a running cluster. It moves the bytes itself,
// so no request contains a path.
//
//  1. It reads the backup's index, and asks the active controller whether the topics can be created.
//  2. The controller publishes an import: an empty snapshot with a random name.
//  3. A [Backup] fetches the topics and the cluster directory into the import. The package syncs them,
//     verifies every batch, and renames them to where the controller reads.
//  4. For a tiered topic, it reserves a topic id, and copies the remote segments to that id's prefix.
//  5. The controller clones each topic from the import, with its groups' offsets.
//  6. The import is deleted, also after an error. That of a killed command expires.
package topicrestore
