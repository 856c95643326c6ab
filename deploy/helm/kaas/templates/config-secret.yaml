{{- with include "kaas.secretConfig" . | fromYaml }}
# The passwords and private keys of broker.config.
apiVersion: v1
kind: Secret
metadata:
  {{- include "kaas.metadata" (list $ (printf "%s-config" (include "kaas.fullname" $)) dict) | nindent 2 }}
data:
  {{- range $key, $value := . }}
  {{ $key }}: {{ b64enc $value | quote }}
  {{- end }}
{{- end }}
