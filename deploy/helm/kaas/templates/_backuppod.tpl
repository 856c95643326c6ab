{{/*
backupPod takes (list $ POD), and gives the template of a pod that runs kaas in restic's image, with the
brokers' volumes. POD has name and args, and may have env, envFrom, mounts, volumes, account, and a
resticPrefix for restic's variables.
*/}}
{{- define "kaas.backupPod" -}}
{{- $root := index . 0 -}}
{{- $pod := index . 1 -}}
{{- $values := $root.Values -}}
{{- $backup := include "kaas.backup" $root | fromYaml -}}
{{- $client := include "kaas.backupClient" $root | fromYaml -}}
{{- $mounts := list -}}
{{- $volumes := list -}}
{{- $affinity := pick (default dict $values.broker.affinity) "nodeAffinity" -}}
{{- $own := (include "kaas.volumes" $root | fromYaml).volumes -}}
{{- range $own -}}
{{- $mounts = append $mounts (dict "name" .name "mountPath" .path) -}}
{{- $volumes = append $volumes (dict "name" .name "persistentVolumeClaim" (dict "claimName" .claim)) -}}
{{- if ne .mode "ReadWriteMany" }}{{ $_ := set $affinity "podAffinity" (include "kaas.besideBrokers" $root | fromYaml) }}{{ end -}}
{{- end -}}
{{- /* A node's calls to a file server share one queue, in which a backup would delay a broker's heartbeats. */ -}}
{{- if not $affinity.podAffinity -}}
{{- $brokers := first (include "kaas.besideBrokers" $root | fromYaml).requiredDuringSchedulingIgnoredDuringExecution -}}
{{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $brokers))) -}}
{{- end -}}
{{- $main := include "kaas.restic" (list $root $pod.name $pod.args (concat $mounts $client.mounts (default list $pod.mounts))) | fromYaml -}}
{{- with $prefix := $pod.resticPrefix -}}
{{- range $main.env }}{{ $_ := set . "name" (print $prefix .name) }}{{ end -}}
{{- range $main.envFrom }}{{ $_ := set . "prefix" $prefix }}{{ end -}}
{{- end -}}
{{- $_ := set $main "command" (list "/tmp/programs/kaas") -}}
{{- $release := include "kaas.releaseVariables" (list $root $own) | fromYamlArray -}}
{{- $_ = set $main "env" (concat $main.env (default list $pod.env) $release) -}}
{{- $_ = set $main "envFrom" (concat $main.envFrom (default list $pod.envFrom)) -}}
{{- $_ = set $main "volumeMounts" (uniq $main.volumeMounts) -}}
metadata:
  {{- include "kaas.jobPodMetadata" (list $root $pod.name $values.jobs) | nindent 2 }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ default $backup.account $pod.account | quote }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    {{- include "kaas.podSecurityContext" $root | nindent 4 }}
  {{- with $values.imagePullSecrets }}
  imagePullSecrets: {{ toJson . }}
  {{- end }}
  {{- range $key := list "nodeSelector" "tolerations" }}
  {{- with get $values.broker $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  affinity: {{ toJson $affinity }}
  initContainers:
    {{- include "kaas.copyPrograms" $root | nindent 4 }}
  containers:
    {{- list $main | toYaml | nindent 4 }}
  volumes:
    {{- concat $volumes (default list $pod.volumes) $client.volumes (include "kaas.resticVolumes" $root | fromYamlArray) | uniq | toYaml | nindent 4 }}
{{- end -}}

{{/* manualJob takes (list $ POD) like backupPod, and gives a Job that a person creates. POD may have annotations for it. */}}
{{- define "kaas.manualJob" -}}
{{- $root := index . 0 -}}
{{- $pod := index . 1 -}}
{{- $name := printf "%s-%s" (include "kaas.fullname" $root | trunc 48 | trimSuffix "-") $pod.name -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "kaas.metadata" (list $root $name (default dict $pod.annotations)) | nindent 2 }}
spec:
  # A failure needs a person, and the pod's log is the report.
  backoffLimit: 0
  template:
    {{- include "kaas.backupPod" . | nindent 4 }}
{{- end -}}

{{/* copyPrograms is the init container that brings kaas into restic's image. */}}
{{- define "kaas.copyPrograms" -}}
- name: programs
  image: {{ include "kaas.image" . }}
  imagePullPolicy: {{ include "kaas.pullPolicy" .Values.image }}
  command: [/kaas-operator, copy-programs, /tmp/programs]
  terminationMessagePolicy: FallbackToLogsOnError
  securityContext: {{ toJson .Values.broker.containerSecurityContext }}
  resources: {{ toJson (include "kaas.backup" . | fromYaml).resources }}
  volumeMounts: [{name: restic-tmp, mountPath: /tmp}]
{{- end -}}
