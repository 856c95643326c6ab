# The bucket of the remote store and restic's repository each keep their own credentials.
# expect Job/kaas-restore-topics {{ (index .spec.template.spec.containers 0).args }} = [topics restore --backup=latest --host=old.kafka --bootstrap-server kaas-bootstrap:9092 --remote-storage s3://cold/kaas orders visits=visits-old 2024 --groups]
# expect Job/kaas-restore-topics {{ range (index .spec.template.spec.containers 0).envFrom }}{{ .secretRef.name }}:{{ or .prefix "" }};{{ end }} = restic:RESTIC_ENV_;s3:;
# expect Job/kaas-restore-topics {{ range (index .spec.template.spec.containers 0).env }}{{ .name }};{{ end }} = RESTIC_ENV_RESTIC_CACHE_DIR;RESTIC_ENV_GOGC;AWS_CA_BUNDLE;RELEASE_NAMESPACE;KAAS_RELEASE;KAAS_RELEASE_DIRS;
# expect Job/kaas-restore-topics {{ with .spec.template.spec }}{{ .serviceAccountName }}{{ range .volumes }} {{ .name }}{{ end }}{{ end }} = kaas-backup data ca restic-tmp
# expect Job/kaas-restore-topics {{ index .metadata.annotations "helm.sh/hook" }} = test
# expect StatefulSet/kaas {{ .spec.replicas }} = 1
backup:
  schedule: "0 2 * * *"
  existingSecret: restic
  host: old.kafka
  restoreTopics: [orders, visits=visits-old, 2024, --groups]
  extraEnv: [{name: GOGC, value: "20"}]
  extraVolumes: &ca [{name: ca, configMap: {name: ca}}]
  extraVolumeMounts: &mount [{name: ca, mountPath: /ca}]
broker: {extraVolumes: *ca, extraVolumeMounts: *mount, extraEnv: [{name: AWS_CA_BUNDLE, value: /ca/ca.crt}]}
remoteStorage: {url: "s3://cold/kaas", existingSecret: s3}
