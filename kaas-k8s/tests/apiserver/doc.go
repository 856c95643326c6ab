// Package apiserver starts a real Kubernetes API server for a test: etcd and kube-apiserver,
// without nodes and controllers.
//
// Each test gets a server of its own, on free ports, that ends with the test, also when the test is
// killed. The environment says where the programs are:
//
//	KAAS_RIG_HOME            folder in whose bin rigs/k8s-rig/build.sh has put the programs (default ~/.cache/kaas-rig)
//	KAAS_REQUIRE_KUBERNETES  1 makes a missing program an error instead of a skipped test
//
// A Server may be used by several goroutines.
package apiserver
