{{/*
The brokers' StatefulSets that this release has in the cluster, as {sets: [object]}. They are found by their release,
because fullnameOverride may have changed their name.
*/}}
{{- define "kaas.installedBrokers" -}}
{{- $sets := list -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- $labels := default dict .spec.selector.matchLabels -}}
{{- $brokers := and (eq (get $labels "app.kubernetes.io/component") "broker") (eq (first .spec.template.spec.containers).name "kaas") -}}
{{- if and $brokers (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (not .metadata.deletionTimestamp) -}}
{{- $sets = append $sets (pick . "spec" "status") -}}
{{- end -}}
{{- end -}}
{{- dict "sets" $sets | toYaml -}}
{{- end -}}

{{/* Brokers would start as a new cluster on another claim. A volume may leave the pool: it is drained before. */}}
{{- define "kaas.checkClaimChange" -}}
{{- $wanted := dict "data" (list (include "kaas.dataClaim" .) "storage.existingClaim") -}}
{{- if or .Values.storage.controlPlane.enabled .Values.storage.controlPlane.move -}}
{{- $_ := set $wanted "cluster" (list (include "kaas.controlPlaneClaim" . | fromYaml).name "storage.controlPlane.existingClaim") -}}
{{- end -}}
{{- range (include "kaas.pool" . | fromYaml).pool -}}
{{- $_ := set $wanted (printf "vol-%s" .name) (list .claim (printf "existingClaim of %s in storage.pool" (quote .name))) -}}
{{- end -}}
{{- $allowed := default list .Values.storage.replaceClaims -}}
{{- $replaced := list -}}
{{- range (include "kaas.installedBrokers" . | fromYaml).sets -}}
{{- range .spec.template.spec.volumes -}}
{{- $old := (.persistentVolumeClaim).claimName -}}
{{- with get $wanted .name -}}
{{- if and $old (ne $old (first .)) (not (has $old $allowed)) -}}
{{- $replaced = append $replaced $old }}
This upgrade would replace the volume claim {{ $old }} with {{ first . }}, and the brokers would lose its data. To keep it, set {{ last . }} to {{ $old }}.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with $replaced }}
Check fullnameOverride and nameOverride too, which name the claims. If the change is intended, add
  --set 'storage.replaceClaims={ {{- join "," (concat $allowed .) -}} }'
{{ end -}}
{{- end -}}
