{{/* Names leave room for "-bootstrap", a pod's number and the hash that a StatefulSet adds to a label. */}}
{{- define "kaas.fullname" -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else if contains $name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "kaas.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "kaas.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{- define "kaas.image" -}}
{{- with .Values.image -}}
{{- if .digest -}}
{{- printf "%s@%s" .repository .digest -}}
{{- else -}}
{{- printf "%s:%s" .repository (default $.Chart.AppVersion .tag) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* pullPolicy takes an image's values. A pull of the name that `make image` uses would get the Rust kaas. */}}
{{- define "kaas.pullPolicy" -}}
{{- default (ternary "Never" "IfNotPresent" (eq .repository "ghcr.io/kaas-rs/kaas")) .pullPolicy -}}
{{- end -}}

{{/* manual precedes the name of a page of the manual. */}}
{{- define "kaas.manual" -}}
{{- default "docs" .Values.manualURL | trimSuffix "/" }}/
{{- end -}}

{{/* What tells the brokers' pods from all others. It never changes during a release's life: a StatefulSet's selector cannot. */}}
{{- define "kaas.selectorLabels" -}}
app.kubernetes.io/name: {{ default .Chart.Name .Values.nameOverride | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: broker
{{- end -}}

{{- define "kaas.labels" -}}
{{- $own := dict
  "app.kubernetes.io/name" (default .Chart.Name .Values.nameOverride)
  "app.kubernetes.io/instance" .Release.Name
  "app.kubernetes.io/version" .Chart.AppVersion
  "app.kubernetes.io/managed-by" .Release.Service
  "helm.sh/chart" (printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_") -}}
{{- merge $own .Values.commonLabels | toYaml -}}
{{- end -}}

{{/* metadata takes (list $ NAME ANNOTATIONS). */}}
{{- define "kaas.metadata" -}}
{{- $root := index . 0 -}}
name: {{ index . 1 }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "kaas.labels" $root | nindent 2 }}
{{- with merge (deepCopy (index . 2)) $root.Values.commonAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* jobPodMetadata takes (list $ COMPONENT VALUES), where VALUES may have podLabels and podAnnotations. */}}
{{- define "kaas.jobPodMetadata" -}}
{{- $root := index . 0 -}}
{{- $values := default dict (index . 2) -}}
{{- $labels := set (include "kaas.selectorLabels" $root | fromYaml) "app.kubernetes.io/component" (index . 1) -}}
labels:
  {{- merge $labels (default dict $values.podLabels) $root.Values.commonLabels | toYaml | nindent 2 }}
{{- with merge dict (default dict $values.podAnnotations) $root.Values.commonAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* Helm accepts release names that Kubernetes refuses for a Service, after half of the release is installed. */}}
{{- define "kaas.checkNames" -}}
{{- $name := include "kaas.fullname" . -}}
{{- $host := include "kaas.longestBrokerHost" . -}}
{{- $first := ternary "a-z0-9" "a-z" .Release.IsUpgrade -}}
{{- if not (regexMatch (printf "^[%s]([-a-z0-9]*[a-z0-9])?$" $first) $name) }}
The name {{ quote $name }} cannot be that of a Service. Use lower-case letters, digits and '-', and begin with a letter. Choose another release name, or set fullnameOverride.
{{ else if gt (len $host) 253 }}
A broker's DNS name would have more than 253 characters: {{ $host }}. Set a shorter fullnameOverride.
{{ end -}}
{{- end -}}
