{{- $backup := include "kaas.backup" . | fromYaml -}}
{{- with $backup.restoreTopics }}
{{- $args := list "topics" "restore" }}
{{- $given := printf " %s" (toStrings . | join " ") }}
{{- /* What follows a lone -- is a topic, even if it looks like a flag. */}}
{{- $givenFlags := splitList " -- " $given | first }}
{{- /* kaas refuses two different values of a flag, so a default is added only if the user gives none. */}}
{{- range $flag, $default := dict "--backup" "latest" "--host" $backup.host }}
{{- if not (regexMatch (printf " %s[ =]" $flag) $givenFlags) }}{{ $args = append $args (printf "%s=%s" $flag $default) }}{{ end }}
{{- end }}
{{- $args = concat $args (include "kaas.backupClient" $ | fromYaml).flags }}
{{- /* As a hook, the Job is no part of the release: an install or upgrade with this value restores nothing. */}}
{{- $job := dict "name" "restore-topics" "annotations" (dict "helm.sh/hook" "test") }}
{{- /* Without a schedule, the release has no account for backups. */}}
{{- if and $backup.serviceAccount.create (not $backup.schedule) }}{{ $_ := set $job "account" (include "kaas.serviceAccountName" $) }}{{ end }}
{{- $remote := include "kaas.remoteStorage" $ | fromYaml }}
{{- with $remote.url }}{{ $args = concat $args (list "--remote-storage" .) }}{{ end }}
{{- with $remote.existingClaim }}
{{- $_ := set $job "mounts" (list (dict "name" "remote-storage" "mountPath" $remote.mountPath)) }}
{{- $_ = set $job "volumes" (list (dict "name" "remote-storage" "persistentVolumeClaim" (dict "claimName" .))) }}
{{- end }}
{{- /* The brokers' account, variables and volumes may hold a bucket's role, credentials, proxy or CA. */}}
{{- if hasPrefix "s3://" $remote.url }}
{{- $broker := $.Values.broker }}
{{- $job = merge $job (dict "resticPrefix" "RESTIC_ENV_" "env" $broker.extraEnv "envFrom" (include "kaas.envFrom" $ | fromYamlArray)
  "mounts" $broker.extraVolumeMounts "volumes" $broker.extraVolumes) }}
{{- if not $remote.existingSecret }}{{ $_ := set $job "account" (include "kaas.serviceAccountName" $) }}{{ end }}
{{- end }}
{{- include "kaas.manualJob" (list $ (set $job "args" (concat $args (toStrings .)))) }}
{{- end }}
