{{- $backup := include "kaas.backup" . | fromYaml -}}
{{- if $backup.schedule }}
{{- $volumes := (include "kaas.volumes" . | fromYaml).volumes }}
{{- $client := include "kaas.backupClient" . | fromYaml }}
{{- $dirs := list }}
{{- $mounts := list }}
{{- $readOnly := list (dict "name" "resources" "mountPath" "/kubernetes" "readOnly" true) }}
{{- $oneNode := false }}
{{- range $volumes }}
{{- $dirs = append $dirs (include "kaas.snapshotDir" .) }}
{{- $mounts = append $mounts (dict "name" .name "mountPath" .path) }}
{{- $readOnly = append $readOnly (dict "name" .name "mountPath" .path "readOnly" true) }}
{{- $oneNode = or $oneNode (ne .mode "ReadWriteMany") }}
{{- end }}

{{- $kaas := dict "image" (include "kaas.image" .) "imagePullPolicy" .Values.image.pullPolicy "resources" $backup.resources
  "securityContext" .Values.broker.containerSecurityContext "terminationMessagePolicy" "FallbackToLogsOnError" }}
{{- $admin := merge (dict "volumeMounts" (concat $mounts $client.mounts)) $kaas }}
{{- $create := list "snapshots" "create" "backup" "--replace" "--keep" (printf "%ds" (int $backup.timeoutSeconds)) }}
{{- $verify := concat (list "snapshots" "verify") $dirs }}
{{- with $backup.scrub }}
{{- if .percent }}{{ $verify = concat $verify (list "--records" "--share" (printf "%d%%" (int .percent))) }}{{ end }}
{{- if and .percent .rate }}{{ $verify = concat $verify (list "--rate" .rate) }}{{ end }}
{{- end }}
{{- /* Only this container has a token. It follows the snapshot, to have every revocation that the volumes have. */}}
{{- $export := dict "name" "export" "command" (list "/kaas-operator")
  "args" (list "export" "/kubernetes/resources.json" (ternary "" "--skip-secrets" $backup.exportSecrets) | compact)
  "env" (list (dict "name" "POD_NAMESPACE" "value" .Release.Namespace))
  "volumeMounts" (list (dict "name" "resources" "mountPath" "/kubernetes")
    (dict "name" "token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true)) }}
{{- if .Values.teams }}{{ $_ := set $export "env" (append $export.env (dict "name" "KAAS_TEAMS" "value" (include "kaas.teams" .))) }}{{ end }}
{{- /* A new volume changes the paths, by which restic would group. Each link changes a file's ctime. */}}
{{- $host := list "--host" $backup.host "--group-by" "host" }}
{{- $save := concat (list "backup" "--ignore-inode") $host $dirs (list "/kubernetes/resources.json") }}
{{- /* The lock of a killed prune would fail every later backup, so unlock comes first, too. */}}
{{- $steps := list
  (include "kaas.restic" (list . "unlock" (list "unlock") list) | fromYaml)
  (merge (dict "name" "snapshot" "args" (concat $create $client.flags)) $admin)
  (merge (dict "name" "verify" "args" $verify "volumeMounts" $mounts) $kaas)
  (merge $export $kaas)
  (include "kaas.restic" (list . "backup" $save $readOnly) | fromYaml)
  (merge (dict "name" "finish" "args" (concat (list "snapshots" "delete" "backup" "--backed-up") $client.flags)) $admin) }}
{{- $keep := list }}
{{- range $period, $count := $backup.keep }}
{{- if $count }}{{ $keep = concat $keep (list (printf "--keep-%s" $period) (toString (int $count))) }}{{ end }}
{{- end }}
{{- if $keep }}
{{- $steps = append $steps (include "kaas.restic" (list . "unlock-again" (list "unlock") list) | fromYaml) }}
{{- $steps = append $steps (include "kaas.restic" (list . "forget" (concat (list "forget" "--prune") $host $keep) list) | fromYaml) }}
{{- end }}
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
      backoffLimit: 2
      # A pod that never starts would block all later backups.
      activeDeadlineSeconds: {{ int $backup.timeoutSeconds }}
      template:
        metadata:
          {{- include "kaas.jobPodMetadata" (list . "backup" .Values.jobs) | nindent 10 }}
        spec:
          restartPolicy: Never
          serviceAccountName: {{ quote $backup.account }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            {{- include "kaas.podSecurityContext" . | nindent 12 }}
          {{- with .Values.imagePullSecrets }}
          imagePullSecrets: {{ toJson . }}
          {{- end }}
          {{- range $key := list "nodeSelector" "tolerations" }}
          {{- with get $.Values.broker $key }}
          {{ $key }}: {{ toJson . }}
          {{- end }}
          {{- end }}
          {{- $affinity := pick (default dict .Values.broker.affinity) "nodeAffinity" }}
          {{- if $oneNode }}{{ $_ := set $affinity "podAffinity" (include "kaas.besideBrokers" . | fromYaml) }}{{ end }}
          {{- with $affinity }}
          affinity: {{ toJson . }}
          {{- end }}
          # Init containers run in order, and the first failure ends the pod.
          initContainers:
            {{- initial $steps | toYaml | nindent 12 }}
          containers:
            {{- list (last $steps) | toYaml | nindent 12 }}
          volumes:
            {{- range $volumes }}
            - {name: {{ .name }}, persistentVolumeClaim: {claimName: {{ quote .claim }}}}
            {{- end }}
            - {name: resources, emptyDir: {medium: Memory}}
            - name: token
              projected:
                sources:
                  - serviceAccountToken: {path: token}
                  - configMap: {name: kube-root-ca.crt}
            {{- concat $client.volumes (include "kaas.resticVolumes" . | fromYamlArray) | toYaml | nindent 12 }}
{{- end }}
