{{/* remoteStorage is that of the values, with the mountPath of a file:// URL. The values of an earlier release lack it. */}}
{{- define "kaas.remoteStorage" -}}
{{- $remote := merge (deepCopy (default dict .Values.remoteStorage)) (dict "url" "" "cacheSize" "128Mi") -}}
{{- if hasPrefix "file:///" $remote.url }}{{ $_ := set $remote "mountPath" ($remote.url | trimPrefix "file://" | clean) }}{{ end -}}
{{- toYaml $remote -}}
{{- end -}}

{{- define "kaas.remoteVariables" -}}
{{- with include "kaas.remoteStorage" . | fromYaml -}}
{{- if .url }}
- name: KAAS_REMOTE_STORAGE_URL
  value: {{ quote .url }}
- name: KAAS_REMOTE_CACHE_BYTES
  value: {{ include "kaas.bytes" .cacheSize | quote }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* envFrom lists the sources of a broker's variables, or nothing. */}}
{{- define "kaas.envFrom" -}}
{{- $sources := default list .Values.broker.extraEnvFrom -}}
{{- with (.Values.remoteStorage).existingSecret }}{{ $sources = append $sources (dict "secretRef" (dict "name" .)) }}{{ end -}}
{{- with $sources }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- define "kaas.checkRemoteStorage" -}}
{{- with include "kaas.remoteStorage" . | fromYaml -}}
{{- /* No message repeats the URL, which may contain a credential. */ -}}
{{- $parameter := "(region|endpoint|path_style|instance_role|encryption|kms_key_id|storage_class)=[^&@]+" -}}
{{- $pattern := printf "^(s3://[^/?@:]+(/[^?@]*)?([?]%s(&%s)*)?|file:///[A-Za-z0-9_][A-Za-z0-9_./-]*)$" $parameter $parameter -}}
{{- if and .url (not (regexMatch $pattern .url)) }}
remoteStorage.url must be s3://BUCKET/PREFIX, optionally with region, endpoint, path_style, instance_role, encryption, kms_key_id and storage_class, or file:///DIRECTORY. Credentials belong in remoteStorage.existingSecret.
{{ end -}}
{{- if ne (empty .mountPath) (empty .existingClaim) }}
remoteStorage: a file:// URL and existingClaim need each other. The claim is mounted at the URL's path, such as file:///cold.
{{ end -}}
{{- if and .existingSecret (not (hasPrefix "s3://" .url)) }}
remoteStorage.existingSecret has no effect without an s3:// URL. Set remoteStorage.url, or remove it.
{{ end -}}
{{- $repair := coalesce (and $.Values.storage.repair "storage.repair") (and ($.Values.backup).restore "backup.restore") -}}
{{- if and .onRepair (not $repair) }}
remoteStorage.onRepair is only for storage.repair and backup.restore. Remove it, or a later restore of these values would inherit the choice.
{{ else if and $repair .url (not .onRepair) }}
{{ $repair }} needs remoteStorage.onRepair: release for a copy beside its original, recover if the original is gone, or adopt to roll back to the snapshot.
{{ else if and (has .onRepair (list "adopt" "recover")) (not .url) }}
remoteStorage.onRepair={{ .onRepair }} needs remoteStorage.url.
{{ end -}}
{{- end -}}
{{- end -}}
