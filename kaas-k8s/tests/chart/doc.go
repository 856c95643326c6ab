// Package chart tests the Helm chart in deploy/helm/kaas without a cluster: what `helm template`
// makes of good values, and what it says about wrong ones.
//
// The cases are the values files below testdata. Comments in them say what is expected:
//
//	# helm --api-versions security.openshift.io/v1         further arguments of helm
//	# expect StatefulSet/kaas {{ .spec.replicas }} = 3      in testdata/good: a template over the resource, and its result
//	# expect no PodDisruptionBudget/kaas
//	# refused: set broker.replicaCount                      in testdata/wrong: words of the message
//
// Helm 3 or 4 is looked for in PATH and in $KAAS_RIG_HOME/bin. Without it the tests are skipped,
// unless KAAS_REQUIRE_KUBERNETES=1.
package chart
