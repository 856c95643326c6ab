# expect ClusterRole/kaas-view.kafka {{ index .metadata.labels "rbac.authorization.k8s.io/aggregate-to-view" }} {{ len .rules }} = true 1
# expect ClusterRole/kaas-edit.kafka {{ index .metadata.labels "rbac.authorization.k8s.io/aggregate-to-edit" }} {{ (index .rules 1).resources }} = true [kafkatopics kafkausers]
# expect ValidatingAdmissionPolicyBinding/kaas-deletion-protection.kafka {{ .spec.policyName }} = kaas-deletion-protection.kafka
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_GIT_WINS" "KAAS_RESTRICT_USERS" }}{{ .value }};{{ end }}{{ end }} = true;true;
# expect Deployment/kaas-operator {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_RESTRICT_USERS" }}{{ .value }}{{ end }}{{ end }} = true
rbac: {createAggregateRoles: true}
topics: {gitWins: true, admissionPolicy: true}
users: {allowClusterAccess: false}
authorization: {type: simple}
listeners: [{name: apps, port: 9093, authentication: {type: scram-sha-512}}]
