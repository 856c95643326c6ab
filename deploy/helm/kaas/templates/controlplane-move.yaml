{{- include "kaas.immutableJob" (list . (include "kaas.moveJob" .)) }}

{{- define "kaas.moveJob" -}}
{{- $storage := .Values.storage -}}
{{- if $storage.controlPlane.move }}
{{- $paths := list (printf "%s/__cluster" $storage.mountPath) $storage.controlPlane.mountPath }}
{{- if not $storage.controlPlane.enabled }}{{ $paths = reverse $paths }}{{ end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "kaas.metadata" (list . (printf "%s-move" (include "kaas.fullname" .)) dict) | nindent 2 }}
spec:
  # Two moves must not run at once, and a replacement pod can start before a lost one has ended.
  backoffLimit: 0
  template:
    metadata:
      {{- include "kaas.jobPodMetadata" (list . "move" .Values.jobs) | nindent 6 }}
    spec:
      restartPolicy: Never
      # The copied files must belong to the brokers' user, which OpenShift derives from the account.
      serviceAccountName: {{ include "kaas.serviceAccountName" . }}
      securityContext:
        {{- include "kaas.podSecurityContext" . | nindent 8 }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- range $key := list "nodeSelector" "tolerations" "affinity" }}
      {{- with get $.Values.broker $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      containers:
        - name: move
          image: {{ include "kaas.image" . }}
          imagePullPolicy: {{ include "kaas.pullPolicy" .Values.image }}
          args: {{ concat (list "move-cluster-dir" "--wait") $paths | toJson }}
          env:
            {{- $volumes := list (dict "path" $storage.mountPath) (dict "path" $storage.controlPlane.mountPath) }}
            {{- include "kaas.releaseVariables" (list . $volumes) | nindent 12 }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- toYaml .Values.broker.containerSecurityContext | nindent 12 }}
          resources:
            {{- toYaml .Values.broker.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: {{ $storage.mountPath }}
            - name: cluster
              mountPath: {{ $storage.controlPlane.mountPath }}
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: {{ include "kaas.dataClaim" . }}
        - name: cluster
          persistentVolumeClaim:
            claimName: {{ (include "kaas.controlPlaneClaim" . | fromYaml).name }}
{{- end }}
{{- end }}
