// Package resources reads and writes the kaas.rs resources of one kind in a namespace, through all
// that happens to API servers: outages, lost watches, restored backups, kinds and namespaces that
// are deleted.
//
// A Source is the way to the API server; what is known of the resources is in a Store, which each
// kind has its own of.
package resources
