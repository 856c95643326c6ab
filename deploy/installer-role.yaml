# What the chart needs in its namespace, beyond Kubernetes' role admin. Kubernetes lets an account create
# only Roles whose permissions it has itself. docs/kubernetes/install.md has the commands.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kaas-installer
rules:
  - apiGroups: [kaas.rs]
    resources: [kafkaclusters, kafkamirrors, kafkatopics, kafkausers]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [kaas.rs]
    resources: [kafkaclusters/status, kafkamirrors/status, kafkatopics/status, kafkausers/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # The operator's Role has these two rules even if the cluster lacks their kinds.
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, list, create, update, delete]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [tlsroutes]
    verbs: [get, list, create, update, delete]
  # Only on OpenShift.
  - apiGroups: [route.openshift.io]
    resources: [routes, routes/custom-host]
    verbs: [get, list, create, update, delete]
  # Only for observability.alerts and observability.podMonitor.
  - apiGroups: [monitoring.coreos.com]
    resources: [podmonitors, prometheusrules]
    verbs: [get, list, watch, create, update, patch, delete]
