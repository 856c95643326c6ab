{{- $name := include "kaas.fullname" . -}}
{{- $listener := first (default list (include "kaas.nearestListeners" . | fromYaml).listeners) | default dict -}}
{{- $flags := splitList " " (include "kaas.clientFlags" (list . $listener)) -}}
{{- $secret := printf "%s-test-login" $name -}}
{{- if $listener.login -}}
{{- $flags = list "--bootstrap-server" (include "kaas.bootstrapServer" .) "--command-config" (printf "/%s/client.properties" $secret) -}}
{{- end -}}
{{- $doctor := dig "test" "doctor" dict .Values.AsMap -}}
# `helm test` writes a record and reads one back. The topic kaas-helm-test stays. Where clients have to log in, it does
# as client.properties in the Secret RELEASE-test-login says, and without that Secret its log names the missing file.
apiVersion: v1
kind: Pod
metadata:
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
  {{- $metadata := include "kaas.metadata" (list . (printf "%s-test" $name) $hook) | fromYaml }}
  {{- mergeOverwrite $metadata (include "kaas.jobPodMetadata" (list . "test" .Values.test) | fromYaml) | toYaml | nindent 2 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    {{- include "kaas.podSecurityContext" . | nindent 4 }}
  {{- with .Values.broker.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.broker.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  initContainers:
    - name: produce
      image: {{ include "kaas.image" . }}
      imagePullPolicy: {{ include "kaas.pullPolicy" .Values.image }}
      args: {{ concat (list "produce") $flags (list "--topic" "kaas-helm-test" "it works") | toJson }}
      securityContext:
        {{- toYaml .Values.broker.containerSecurityContext | nindent 8 }}
      resources:
        {{- include "kaas.testResources" . | nindent 8 }}
      {{- if or $listener.login $listener.secret }}
      volumeMounts: &mounts
        {{- if $listener.secret }}
        - {name: certificate, mountPath: /tls/{{ $listener.name }}, readOnly: true}
        - {name: client, mountPath: /client, readOnly: true}
        {{- end }}
        {{- if $listener.login }}
        - {name: login, mountPath: /{{ $secret }}, readOnly: true}
        {{- end }}
      {{- end }}
  {{- /* `helm test --logs` needs a pod with one container, so all but the last are init containers. */}}
  {{- if not $doctor.enabled }}
  containers:
  {{- end }}
    - name: consume
      image: {{ include "kaas.image" . }}
      imagePullPolicy: {{ include "kaas.pullPolicy" .Values.image }}
      args: {{ concat (list "consume") $flags (list "--topic" "kaas-helm-test" "--from-beginning" "--max-messages" "1" "--timeout-ms" "30000") | toJson }}
      securityContext:
        {{- toYaml .Values.broker.containerSecurityContext | nindent 8 }}
      resources:
        {{- include "kaas.testResources" . | nindent 8 }}
      {{- if or $listener.login $listener.secret }}
      volumeMounts: *mounts
      {{- end }}
  {{- if $doctor.enabled }}
  {{- range $doctor.accept }}{{ $flags = append $flags (printf "--accept=%s" .) }}{{ end }}
  containers:
    - name: doctor
      image: {{ include "kaas.image" . }}
      imagePullPolicy: {{ include "kaas.pullPolicy" .Values.image }}
      args: {{ prepend $flags "doctor" | toJson }}
      securityContext:
        {{- toYaml .Values.broker.containerSecurityContext | nindent 8 }}
      resources:
        {{- include "kaas.testResources" . | nindent 8 }}
      {{- if or $listener.login $listener.secret }}
      volumeMounts: *mounts
      {{- end }}
  {{- end }}
  {{- if or $listener.login $listener.secret }}
  volumes:
    {{- if $listener.secret }}
    - name: certificate
      secret:
        secretName: {{ $listener.secret }}
        items: [{key: {{ $listener.trusted }}, path: {{ $listener.trusted }}}]
    - name: client
      configMap: {name: {{ $name }}-client}
    {{- end }}
    {{- if $listener.login }}
    - name: login
      secret: {secretName: {{ $secret }}, optional: true}
    {{- end }}
  {{- end }}
