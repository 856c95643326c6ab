{{/*
secretConfig is the part of broker.config with passwords and private keys. Kubernetes expands $(NAME) and $$ in a
pod's spec, but not in a Secret. So a value that refers to a variable stays in the spec, and $$ is expanded here.
*/}}
{{- define "kaas.secretConfig" -}}
{{- $secrets := dict -}}
{{- range $key, $value := .Values.broker.config -}}
{{- $text := include "kaas.text" $value -}}
{{- $sensitive := regexMatch `(password|passphrase|secret|jaas[.-]config|(keystore|master|secret|access)[.-]key|user[.-]info)$` $key -}}
{{- if and $sensitive (not (regexMatch `\$\([A-Z_][A-Z0-9_]*\)` (replace "$$" "" $text))) -}}
{{- $_ := set $secrets $key (replace "$$" "$" $text) -}}
{{- end -}}
{{- end -}}
{{- toJson $secrets -}}
{{- end -}}

{{/* secretChecksum restarts the brokers when secretConfig changes. It uses scrypt, because a fast hash would let readers guess passwords. */}}
{{- define "kaas.secretChecksum" -}}
{{- with include "kaas.secretConfig" . | fromYaml -}}
{{- derivePassword 1 "maximum" (toJson .) $.Release.Namespace $.Release.Name | sha256sum -}}
{{- end -}}
{{- end -}}

{{/* namedSecrets lists, with spaces, the Secrets that the values refer to. A backup holds them. */}}
{{- define "kaas.namedSecrets" -}}
{{- $name := include "kaas.fullname" . -}}
{{- $names := concat (list (print $name "-test-login") (print $name "-backup-login")) (default list (.Values.mirrors).secrets) -}}
{{- if (.Values.canary).enabled }}{{ $names = append $names (print $name "-canary-login") }}{{ end -}}
{{- range .Values.imagePullSecrets }}{{ $names = append $names .name }}{{ end -}}
{{- $listeners := (include "kaas.listeners" . | fromYaml).listeners -}}
{{- range $listeners }}{{ $names = append $names .secret }}{{ end -}}
{{- $values := set (omit .Values.AsMap "global") "listeners" $listeners -}}
{{- $reference := `"(secretName|existingSecret)":"[^"]*|"(secretKeyRef|secretRef|secret)":\{("items":\[[^\]]*\],)?[^{}]*"name":"[^"]*` -}}
{{- range regexFindAll $reference (toJson $values) -1 }}{{ $names = append $names (splitList `"` . | last) }}{{ end -}}
{{- compact $names | uniq | sortAlpha | join " " -}}
{{- end -}}
