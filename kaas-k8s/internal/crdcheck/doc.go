// Package crdcheck tells administrators when a CustomResourceDefinition is missing or older than
// the broker. Helm never upgrades CRDs, and the API server drops fields that its CRD lacks.
//
// Reading a CRD needs cluster-wide permissions. So the check is a dry-run create, with strict field
// validation, of a resource that names every field of the Go type. New fields are covered without a
// change here. A new enum value or a relaxed rule is not noticed: the API server refuses those
// openly when a user applies them.
package crdcheck
