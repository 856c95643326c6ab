{{- $backup := include "kaas.backup" . | fromYaml -}}
{{- if $backup.schedule }}
{{- $flags := concat (list "--host" $backup.host) (include "kaas.backupClient" . | fromYaml).flags }}
{{- $create := concat (list "backups" "create") $flags (list "--time-limit" (printf "%ds" (int $backup.timeoutSeconds))) }}
{{- with $backup.scrub }}
{{- if .percent }}{{ $create = concat $create (list "--share" (printf "%d%%" (int .percent))) }}{{ end }}
{{- if and .percent .rate }}{{ $create = concat $create (list "--rate" .rate) }}{{ end }}
{{- with .readBack }}{{ $create = concat $create (list "--read-back" .) }}{{ end }}
{{- end }}
{{- $keep := list }}
{{- range $period, $count := omit $backup.keep "within" }}
{{- if $count }}{{ $keep = concat $keep (list (printf "--keep-%s" $period) (toString (int $count))) }}{{ end }}
{{- end }}
{{- with and $keep $backup.keep.within }}{{ $keep = concat $keep (list "--keep-within" .) }}{{ end }}
{{- $create = concat $create $keep }}
{{- /* The export follows the snapshot, to have every revocation that the volumes have. */}}
{{- $resources := "/kubernetes/resources.json" }}
{{- $create = concat $create (list "--include" $resources "--" "/tmp/programs/kaas-operator" "export" $resources) }}
{{- if not $backup.exportSecrets }}{{ $create = append $create "--skip-secrets" }}{{ end }}
{{- $env := list (dict "name" "POD_NAMESPACE" "value" .Release.Namespace) (dict "name" "KAAS_SECRETS" "value" (include "kaas.namedSecrets" .)) }}
{{- if .Values.teams }}{{ $env = append $env (dict "name" "KAAS_TEAMS" "value" (include "kaas.teams" .)) }}{{ end }}
{{- $token := list (dict "serviceAccountToken" (dict "path" "token")) (dict "configMap" (dict "name" "kube-root-ca.crt")) }}
{{- $pod := dict "name" "backup" "args" $create "env" $env
  "mounts" (list (dict "name" "resources" "mountPath" "/kubernetes")
    (dict "name" "token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true))
  "volumes" (list (dict "name" "resources" "emptyDir" (dict "medium" "Memory")) (dict "name" "token" "projected" (dict "sources" $token))) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "kaas.metadata" (list . (include "kaas.backupName" .) dict) | nindent 2 }}
spec:
  schedule: {{ quote $backup.schedule }}
  {{- with $backup.timeZone }}
  timeZone: {{ quote . }}
  {{- end }}
  {{- if eq (include "kaas.declaredBrokers" .) "0" }}
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      {{- include "kaas.jobPodMetadata" (list . "backup" dict) | nindent 6 }}
    spec:
      # The retries take about ten minutes. In a rolling upgrade, the new command fails until it reaches new brokers.
      backoffLimit: 6
      # A pod that never starts would block all later backups.
      activeDeadlineSeconds: {{ int $backup.timeoutSeconds }}
      template:
        {{- include "kaas.backupPod" (list . $pod) | nindent 8 }}
---
# Jobs for kubectl create. No value adopts the backups, because a restore drill would copy it.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kaas.metadata" (list . (include "kaas.backupName" .) dict) | nindent 2 }}
data:
  {{- range $key, $force := dict "adopt" list "adopt-force" (list "--force") }}
  {{ $key }}: |
    {{- include "kaas.manualJob" (list $ (dict "name" "adopt-backups" "args" (concat (list "backups" "adopt") $flags $force))) | nindent 4 }}
  {{- end }}
{{- end }}
