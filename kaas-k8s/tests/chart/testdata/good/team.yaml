# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ (index (index .containers 0).env 3).name }}{{ end }} = KAAS_TEAMS
# expect ConfigMap/kaas-teams {{ index .data "teams.json" }} = {"principalMappingRules":true,"teams":[{"maxPartitions":2000000,"namespace":"shop","prefix":"shop.","quotas":{"producerByteRate":10485760}}]}
# expect Deployment/kaas-operator {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_TEAMS" }}{{ slice .value 0 29 }}{{ end }}{{ end }} = {"principalMappingRules":true
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).volumeMounts }}{{ if eq .name "kaas-teams" }}{{ .mountPath }}{{ end }}{{ end }} = /var/run/kaas-teams
# expect Role/shop/kaas-broker {{ range .rules }}{{ .resources }}{{ end }} = [kafkatopics][kafkausers][kafkatopics/status kafkausers/status][events]
# expect Role/kaas-team-backup {{ .metadata.namespace }}{{ range .rules }} {{ .resources }}{{ end }} = shop [kafkatopics kafkausers] [secrets]
# expect RoleBinding/shop/kaas-broker {{ .metadata.namespace }} {{ (index .subjects 0).namespace }} = shop kafka
# expect ValidatingAdmissionPolicyBinding/kaas-deletion-protection.kafka {{ (index .spec.matchResources.namespaceSelector.matchExpressions 0).values }} = [kafka shop]
teams:
  - {namespace: shop, maxPartitions: 2000000, quotas: {producerByteRate: 10485760}}
authorization: {type: simple, superUsers: ["User:shopkeeper"]}
topics: {admissionPolicy: true}
backup: {schedule: "0 2 * * *", existingSecret: restic}
broker:
  config: {listener.name.apps.ssl.principal.mapping.rules: "RULE:^CN=(.*)$/$1/"}
listeners: [{name: apps, port: 9093, tls: true, authentication: {type: scram-sha-512}}]
