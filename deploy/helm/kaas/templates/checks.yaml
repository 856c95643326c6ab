{{- with (include "kaas.problems" . | fromYaml).problems }}
{{- $text := join "\n\n" . }}
{{- if contains "\n  --set" $text }}
{{- $text = print $text "\n\nAdd such a flag to the command that you ran, and keep its other values." }}
{{- end }}
{{- fail (printf "\n\n%s\n" $text) }}
{{- end }}
{{- if not (include "kaas.isBlind" .) }}
# As a hook, this outlives the release, so that a reinstall gets the checks of an upgrade. A kept resource would make
# Helm 3 fail in a rollback from a revision that lacks it.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kaas.metadata" (list . (print "kaas-record." .Release.Name) (dict "helm.sh/hook" "pre-install,pre-upgrade,pre-rollback")) | nindent 2 }}
data:
  release.json: {{ include "kaas.record" . | quote }}
{{- end }}
