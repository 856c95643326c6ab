// Package api is the root of the module with the Go types of kaas's custom resources, which needs
// no Kubernetes client. The types are in its package v1alpha1.
package api
