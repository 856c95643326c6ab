# A backup holds the Secrets that the values name.
# expect StatefulSet/kaas {{ index .metadata.annotations "kaas.rs/secrets" }} = ca env from kaas-apps-tls kaas-backup-login kaas-test-login old projected pull restic volume
# expect CronJob/kaas-backup {{ range (index .spec.jobTemplate.spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_SECRETS" }}{{ .value }}{{ end }}{{ end }} = ca env from kaas-apps-tls kaas-backup-login kaas-test-login old projected pull restic volume
backup: {schedule: "@daily", existingSecret: restic}
imagePullSecrets: [{name: pull}]
listeners: [{name: apps, port: 9093, tls: true}]
mirrors: {secrets: [old], allowedNetworks: [192.0.2.0/24]}
operator: {clusterCa: {existingSecret: ca}}
broker:
  extraEnv: [{name: A, valueFrom: {secretKeyRef: {name: env, key: a}}}]
  extraEnvFrom: [{secretRef: {name: from}}]
  extraVolumes:
    - {name: a, secret: {secretName: volume}}
    - {name: b, projected: {sources: [{secret: {name: projected, items: [{key: a, path: a}]}}]}}
