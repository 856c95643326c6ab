{{/* The claim of storage.controlPlane, as in kaas.claims. */}}
{{- define "kaas.controlPlaneClaim" -}}
{{- with .Values.storage.controlPlane -}}
{{- $name := default (printf "%s-cluster" (include "kaas.fullname" $)) .existingClaim -}}
{{- $mode := include "kaas.modeOfClaim" (list $ $name . (include "kaas.accessMode" $)) -}}
{{- $class := include "kaas.classOfClaim" (list $ $name . (include "kaas.className" $)) -}}
{{- dict "name" $name "at" "storage.controlPlane" "size" .size "mode" $mode "class" $class "annotations" .annotations | toYaml -}}
{{- end -}}
{{- end -}}

{{/* Where brokers mount the volume that holds the cluster directory. */}}
{{- define "kaas.controlPlaneMount" -}}
{{- with .Values.storage -}}
{{- ternary .controlPlane.mountPath .mountPath .controlPlane.enabled -}}
{{- end -}}
{{- end -}}

{{- define "kaas.checkControlPlane" -}}
{{- $values := .Values.storage.controlPlane -}}
{{- $claim := include "kaas.controlPlaneClaim" . | fromYaml -}}
{{- $spread := and (gt (int (include "kaas.maxBrokers" .)) 1) (eq (include "kaas.accessMode" .) "ReadWriteMany") -}}
{{- if and $values.enabled $spread (ne $claim.mode "ReadWriteMany") }}
storage.controlPlane: only one node can mount this volume, and brokers run on several. Use a StorageClass that can do ReadWriteMany.
{{ end -}}
{{- if and $values.enabled (eq $claim.name (include "kaas.dataClaim" .)) }}
storage.controlPlane.existingClaim: {{ $claim.name }} is the data volume. Name a claim of its own.
{{ end -}}
{{- /* Brokers refuse the wrong place themselves. This check spares a healthy cluster that outage. */ -}}
{{- range (include "kaas.installedBrokers" . | fromYaml).sets -}}
{{- $healthy := and .spec.replicas (eq (int .spec.replicas) (int (dig "status" "readyReplicas" 0 .))) -}}
{{- $enabled := false -}}
{{- range .spec.template.spec.volumes }}{{ $enabled = or $enabled (eq .name "cluster") }}{{ end -}}
{{- if and $healthy (ne $enabled $values.enabled) (not $values.move) }}
storage.controlPlane.enabled is {{ $enabled }} in the running cluster. Keep that, or stop the brokers and move their state:
  --set storage.controlPlane.move=true
{{ end -}}
{{- end -}}
{{- end -}}
