// Package pruning finds the fields that a resource has lost because its CustomResourceDefinition
// was replaced with an older one, as Helm 4 does when it installs an older chart in any namespace.
//
// The API server then prunes those fields from every response, which looks as if their author had
// removed them. Two things tell the cases apart: metadata.managedFields still names a pruned field,
// and metadata.generation has not changed. The first outlives restarts and the return of the CRD.
// The second also covers the items of atomic lists, which managedFields does not describe.
//
// Controllers keep in force what they applied last, and avoid writing to such a resource. A write
// erases the field from etcd. Without one, the field returns with the CRD.
//
// Any controller of these resources needs that protection: give each object to [Detector.Check] before
// acting on it.
package pruning
