{{/*
backup gives those values, with the name of the account and the host in restic's repository. With
--reuse-values, their defaults may be missing.
*/}}
{{- define "kaas.backup" -}}
{{- $defaults := dict "exportSecrets" true "timeoutSeconds" 86400 "serviceAccount" (dict "create" true)
  "scrub" (dict "percent" 10 "rate" "50MB") "keep" (dict "daily" 7 "weekly" 4)
  "image" (dict "repository" "docker.io/restic/restic" "tag" "0.19.1") -}}
{{- $given := deepCopy (default dict .Values.backup) -}}
{{- range $values := list $given (default dict $given.keep) -}}
{{- range $key, $value := $values }}{{ if kindIs "invalid" $value }}{{ $_ := unset $values $key }}{{ end }}{{ end -}}
{{- end -}}
{{- $backup := mergeOverwrite $defaults $given -}}
{{- $_ := set $backup "resources" (default .Values.broker.resources $backup.resources) -}}
{{- $_ = set $backup "account" (default (printf "%s-backup" (include "kaas.fullname" .)) $backup.serviceAccount.name) -}}
{{- set $backup "host" (default (printf "%s.%s" (include "kaas.fullname" .) .Release.Namespace) $backup.host) | toYaml -}}
{{- end -}}

{{/* A Job's name has 11 characters more than its CronJob's. */}}
{{- define "kaas.backupName" -}}
{{- include "kaas.fullname" . | trunc 45 | trimSuffix "-" }}-backup
{{- end -}}

{{/* snapshotDir takes a volume of kaas.volumes. Backups and restores must agree on this path. */}}
{{- define "kaas.snapshotDir" -}}
{{- printf "%s/.kaas-snapshots/backup" .path | clean -}}
{{- end -}}

{{/*
restic takes (list $ NAME ARGUMENTS MOUNTS), and gives a container. Its pod needs kaas.resticVolumes.
*/}}
{{- define "kaas.restic" -}}
{{- $root := index . 0 -}}
{{- $backup := include "kaas.backup" $root | fromYaml -}}
name: {{ index . 1 }}
image: {{ include "kaas.image" (dict "Values" $backup "Chart" $root.Chart) | quote }}
imagePullPolicy: IfNotPresent
args: {{ index . 2 | toJson }}
env: {{ concat (list (dict "name" "RESTIC_CACHE_DIR" "value" "/tmp/cache")) (default list $backup.extraEnv) | toJson }}
envFrom: [{secretRef: {name: {{ quote $backup.existingSecret }}}}]
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{ toJson $root.Values.broker.containerSecurityContext }}
resources: {{ toJson $backup.resources }}
volumeMounts: {{ concat (index . 3) (list (dict "name" "restic-tmp" "mountPath" "/tmp")) (default list $backup.extraVolumeMounts) | toJson }}
{{- end -}}

{{- define "kaas.resticVolumes" -}}
{{- concat (list (dict "name" "restic-tmp" "emptyDir" dict)) (default list (.Values.backup).extraVolumes) | toYaml -}}
{{- end -}}

{{/*
backupClient says how a backup reaches the brokers, as {flags, mounts, volumes}. The cluster directory
authenticates it on a listener with passwords. Otherwise it needs an open listener, or a Secret.
*/}}
{{- define "kaas.backupClient" -}}
{{- $name := include "kaas.fullname" . -}}
{{- $listeners := default list (include "kaas.nearestListeners" . | fromYaml).listeners -}}
{{- $anonymous := or (not .Values.authorization.type) (has "User:ANONYMOUS" (default list .Values.authorization.superUsers)) -}}
{{- $first := dict -}}
{{- range $listeners -}}
{{- $kind := ternary "other" "open" (not (empty .login)) -}}
{{- if has .login (list "scram-sha-512" "scram-sha-256" "plain") }}{{ $kind = "password" }}{{ end -}}
{{- if not (hasKey $first $kind) }}{{ $_ := set $first $kind . }}{{ end -}}
{{- end -}}
{{- $listener := coalesce $first.password (and $anonymous $first.open) $first.other $first.open | default dict -}}
{{- $flags := default (include "kaas.clientFlags" (list . $listener)) (include "kaas.ownerFlags" .) | splitList " " -}}
{{- $mounts := list -}}
{{- $volumes := list -}}
{{- if and $listener.login (not $first.password) -}}
{{- $flags = list "--bootstrap-server" (printf "%s-bootstrap:%d" $name (int $listener.port)) "--command-config" "/client/client.properties" -}}
{{- $mounts = list (dict "name" "client" "mountPath" "/client" "readOnly" true) -}}
{{- $volumes = list (dict "name" "client" "secret" (dict "secretName" (printf "%s-backup-login" $name))) -}}
{{- else if $listener.secret -}}
{{- $mounts = list (dict "name" "client" "mountPath" "/client" "readOnly" true)
  (dict "name" "certificate" "mountPath" (printf "/tls/%s" $listener.name) "readOnly" true) -}}
{{- $items := list (dict "key" $listener.trusted "path" $listener.trusted) -}}
{{- $volumes = list (dict "name" "client" "configMap" (dict "name" (printf "%s-client" $name)))
  (dict "name" "certificate" "secret" (dict "secretName" $listener.secret "items" $items)) -}}
{{- end -}}
{{- dict "flags" $flags "mounts" $mounts "volumes" $volumes | toYaml -}}
{{- end -}}

{{- define "kaas.checkBackup" -}}
{{- $backup := include "kaas.backup" . | fromYaml -}}
{{- if or $backup.schedule $backup.restore $backup.restoreTopics -}}
{{- if not $backup.existingSecret }}
backup.existingSecret is missing. Name a Secret with RESTIC_REPOSITORY and RESTIC_PASSWORD.
{{ end -}}
{{- if and $backup.schedule (not (regexMatch `^(@[a-z]+|@every \S+|[-0-9A-Za-z*/,?]+( +[-0-9A-Za-z*/,?]+){4})$` $backup.schedule)) }}
backup.schedule: {{ quote $backup.schedule }} is not in cron's form. Write five fields, such as "0 2 * * *".
{{ end -}}
{{- if has $backup.account (list "default" (include "kaas.serviceAccountName" .) (include "kaas.operatorServiceAccountName" .)) }}
backup.serviceAccount.name: other pods use {{ quote $backup.account }}. Give backups an account of their own.
{{ end -}}
{{- range $volume := (include "kaas.volumes" . | fromYaml).volumes -}}
{{- if regexMatch "^/(tmp|kubernetes)(/|$)" .path }}
backup: its pods need the path of the volume {{ .name }}, {{ .path }}. Choose another mountPath.
{{ end -}}
{{- end -}}
{{- end -}}
{{- if $backup.restore -}}
{{- if or .Values.storage.repair .Values.storage.rebuildAssignment .Values.storage.rebuildClusterDir .Values.storage.controlPlane.move }}
backup.restore excludes storage.repair, storage.rebuildAssignment, storage.rebuildClusterDir and storage.controlPlane.move. A restore ends with the repair.
{{ end -}}
{{- range (include "kaas.installedBrokers" . | fromYaml).sets -}}
{{- if .spec.replicas }}
backup.restore needs empty volumes, and this release has brokers. Uninstall it and delete its claims first.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
