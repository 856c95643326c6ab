# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_REMOTE_STORAGE_URL" "KAAS_REMOTE_CACHE_BYTES" }}{{ .value }};{{ end }}{{ end }} = s3://cold/kaas?region=eu-west-1&path_style=true;2147483648;
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).envFrom }}{{ .secretRef.name }};{{ end }} = proxy;bucket;
# expect Job/kaas-repair {{ range (index .spec.template.spec.containers 0).envFrom }}{{ .secretRef.name }};{{ end }} = proxy;bucket;
# expect Job/kaas-repair {{ slice (index .spec.template.spec.containers 0).args 3 6 }} = [--remote-storage s3://cold/kaas?region=eu-west-1&path_style=true --adopt-remote]
# expect Job/kaas-repair {{ with (index .spec.template.spec.containers 0) }}{{ range .env }}{{ .name }};{{ end }}{{ range .volumeMounts }}{{ .name }};{{ end }}{{ end }} = RELEASE_NAMESPACE;KAAS_RELEASE;KAAS_RELEASE_DIRS;AWS_CA_BUNDLE;data;ca;
# expect Job/kaas-repair {{ range .spec.template.spec.volumes }}{{ .name }};{{ end }} = data;ca;
remoteStorage: {url: "s3://cold/kaas?region=eu-west-1&path_style=true", existingSecret: bucket, cacheSize: 2Gi, onRepair: adopt}
storage: {repair: true}
broker:
  extraEnv: [{name: AWS_CA_BUNDLE, value: /ca/ca.pem}]
  extraEnvFrom: [{secretRef: {name: proxy}}]
  extraVolumes: [{name: ca, configMap: {name: ca}}]
  extraVolumeMounts: [{name: ca, mountPath: /ca}]
