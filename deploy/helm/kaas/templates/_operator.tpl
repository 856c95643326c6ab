{{- define "kaas.operatorName" -}}
{{- include "kaas.fullname" . }}-operator
{{- end -}}

{{- define "kaas.operatorSelectorLabels" -}}
{{- $labels := include "kaas.selectorLabels" . | fromYaml -}}
{{- set $labels "app.kubernetes.io/component" "operator" | toYaml -}}
{{- end -}}

{{/* It never falls back to the account "default": every pod of the namespace could read Secrets. */}}
{{- define "kaas.operatorServiceAccountName" -}}
{{- default (include "kaas.operatorName" .) .Values.operator.serviceAccount.name -}}
{{- end -}}

{{/* operator.image overrides image key by key. The brokers' digest must not hide another tag. */}}
{{- define "kaas.operatorImage" -}}
{{- $own := .Values.operator.image -}}
{{- $shared := ternary (omit .Values.image "digest") .Values.image (not (empty $own.tag)) -}}
{{- $values := dict "image" (merge (deepCopy $own) $shared) -}}
{{- include "kaas.image" (dict "Values" $values "Chart" .Chart) -}}
{{- end -}}

{{/*
secretNamespaces is users.secretNamespaces without the release's own, as {all, missing}.
A Role in a missing or terminating namespace would fail the whole upgrade. Every cluster has
kube-system, so without it Helm has no cluster to ask.
*/}}
{{- define "kaas.secretNamespaces" -}}
{{- $all := without ((.Values.users).secretNamespaces | default list | uniq) .Release.Namespace -}}
{{- $missing := list -}}
{{- range $all -}}
{{- if and $.Values.rbac.create (ne (dig "status" "phase" "" (lookup "v1" "Namespace" "" .)) "Active") (lookup "v1" "Namespace" "" "kube-system") -}}
{{- $missing = append $missing . -}}
{{- end -}}
{{- end -}}
{{- dict "all" $all "missing" $missing | toYaml -}}
{{- end -}}

{{- define "kaas.checkOperator" -}}
{{- if and (.Values.users).secretNamespaces (eq .Values.operator.enabled false) }}
users.secretNamespaces has no effect without the operator. Set operator.enabled=true, or remove it.
{{ end -}}
{{- range $key, $ca := pick .Values.operator "clusterCa" "clientsCa" -}}
{{- with ($ca).existingSecret -}}
{{- if eq $.Values.operator.enabled false }}
operator.{{ $key }}.existingSecret has no effect without the operator. Set operator.enabled=true, or remove it.
{{ else if regexMatch (printf "^%s-(cluster|clients)-ca(-cert)?$" (include "kaas.fullname" $)) . }}
operator.{{ $key }}.existingSecret: the operator writes a Secret named {{ . }} itself. Give yours another name.
{{ end -}}
{{- end -}}
{{- end -}}
{{- $account := include "kaas.operatorServiceAccountName" . -}}
{{- if and (ne .Values.operator.enabled false) (eq $account (include "kaas.serviceAccountName" .)) }}
operator.serviceAccount.name: the brokers use {{ quote $account }}, and must not read all Secrets. Choose another name.
{{ end -}}
{{- /* Only an install applies crds/. */ -}}
{{- if and (ne .Values.operator.enabled false) .Release.IsUpgrade (not (.Capabilities.APIVersions.Has "kaas.rs/v1alpha1/KafkaCluster")) }}
The CRD of KafkaCluster is missing, and helm upgrade does not add CRDs. Apply those of this chart first:
  kubectl apply --server-side --force-conflicts -f deploy/helm/kaas/crds
{{ end -}}
{{- end -}}
