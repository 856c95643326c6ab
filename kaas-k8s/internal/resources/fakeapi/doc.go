// Package fakeapi is for tests of packages that follow resources: as much of a Kubernetes API as they
// use, in memory. It has versions, UIDs, preconditions, a watch that begins at a version, and a kind
// that can go; controller-runtime's fake client has none of these.
package fakeapi
