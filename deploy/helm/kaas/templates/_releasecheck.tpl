{{/*
A release that was refused on another release's directory must not touch it from any pod. A broker checks that itself.
Every other container that mounts a volume needs kaas.releaseVariables and has to run kaas, or must follow
kaas.releaseCheck. VOLUMES are those of kaas.volumes that the pod mounts.
*/}}

{{/* releaseVariables takes (list $ VOLUMES). With them, any command of kaas begins with the check. */}}
{{- define "kaas.releaseVariables" -}}
{{- $root := index . 0 -}}
{{- $paths := list -}}
{{- range index . 1 }}{{ $paths = append $paths .path }}{{ end -}}
{{- /* As in a broker, this is the pod's real namespace. `helm template` may have been given another. */ -}}
- name: RELEASE_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: KAAS_RELEASE
  value: "$(RELEASE_NAMESPACE)/{{ include "kaas.fullname" $root }}"
- name: KAAS_RELEASE_DIRS
  value: {{ join ":" $paths | quote }}
{{- with $root.Values.storage.takeOverFrom }}
- name: KAAS_TAKE_OVER_FROM
  value: {{ quote . }}
{{- end }}
{{- end -}}

{{/* releaseCheck takes (list $ VOLUMES RESOURCES), and gives an init container that only makes the check. */}}
{{- define "kaas.releaseCheck" -}}
{{- $root := index . 0 -}}
{{- $volumes := index . 1 -}}
- name: check-release
  image: {{ include "kaas.image" $root }}
  imagePullPolicy: {{ include "kaas.pullPolicy" $root.Values.image }}
  args: [--version]
  env:
    {{- include "kaas.releaseVariables" (list $root $volumes) | nindent 4 }}
  terminationMessagePolicy: FallbackToLogsOnError
  securityContext: {{ toJson $root.Values.broker.containerSecurityContext }}
  resources: {{ index . 2 | toJson }}
  volumeMounts:
    {{- range $volumes }}
    - {name: {{ .name }}, mountPath: {{ quote .path }}}
    {{- end }}
{{- end -}}
