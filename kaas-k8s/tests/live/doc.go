// Package live installs the chart on a real Kubernetes cluster, and tests it with administrators'
// operations and with failures.
//
// `make test SUITE=kubernetes` runs these tests in the network of rigs/k8s-rig, or against the cluster
// that KUBECONFIG names. kubectl and Helm 4 must be on the PATH. The environment says:
//
//	KUBECONFIG               the cluster
//	KAAS_LIVE_IMAGE          an image that the cluster has or can pull; without it the tests are skipped
//	KAAS_LIVE_CHART          folder of the chart
//	KAAS_LIVE_STORAGE_CLASS  a ReadWriteMany class; without it all brokers of a test run on one node
//	KAAS_LIVE_APISERVER      process id of the rig's API server; set only in the rig's network
//	KAAS_LIVE_ADDONS         folders with the programs of add-ons, separated as in PATH
//	KAAS_LIVE_NODE_SCRIPT    the rig's node.sh; without it the tests of node failures and DNS caches are skipped
//	KAAS_RIG_IP_FAMILY       IPv6 if the rig has no IPv4; otherwise the test of that is skipped
//	KAAS_KEEP_KUBERNETES     1 leaves the tests' namespaces and CRDs in the cluster
//	TIER                     soak: outages last as long as in real life, and tests run that take minutes
//
// KAAS_LIVE_PREVIOUS_IMAGE and KAAS_LIVE_PREVIOUS_CHART name the version that upgrades start from.
// KAAS_LIVE_CERT_MANAGER, KAAS_LIVE_GATEWAY_API and KAAS_LIVE_OPENSHIFT_API are the folders of those
// projects' Go modules, which hold their CRDs.
package live
