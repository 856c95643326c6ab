{{- $volumes := (include "kaas.volumes" . | fromYaml).volumes -}}
{{- /* A ReadWriteOnce claim has one client, and a pod on another node would wait for it for ever. */ -}}
{{- $shared := list -}}
{{- range $volumes }}{{ if eq .mode "ReadWriteMany" }}{{ $shared = append $shared . }}{{ end }}{{ end -}}
{{- if and $shared (gt (int (include "kaas.maxBrokers" .)) 1) }}
{{- $labels := set (include "kaas.selectorLabels" . | fromYaml) "app.kubernetes.io/component" "check-storage" }}
# `helm test` runs `kaas check-storage` on each shared volume, between two pods. Helm runs hooks one at a time, so both
# belong to one Job. It has the name of the test pod, because `helm test --logs` fails on a hook without a pod of its name.
# It runs first: Helm stops at a failed hook, and no finding of the doctor may hide an unsafe volume.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation" }}
  {{- include "kaas.metadata" (list . (printf "%s-test" (include "kaas.fullname" .)) $hook) | nindent 2 }}
spec:
  completionMode: Indexed
  completions: 2
  parallelism: 2
  backoffLimit: 0
  # Finished pods would keep the claims from being deleted.
  ttlSecondsAfterFinished: 900
  template:
    metadata:
      {{- include "kaas.jobPodMetadata" (list . "check-storage" .Values.test) | nindent 6 }}
    spec:
      restartPolicy: Never
      # The volumes belong to the brokers' user, which OpenShift derives from the account.
      serviceAccountName: {{ include "kaas.serviceAccountName" . }}
      securityContext:
        {{- include "kaas.podSecurityContext" . | nindent 8 }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- range $key := list "nodeSelector" "tolerations" }}
      {{- with get $.Values.broker $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      affinity:
        {{- with .Values.broker.affinity.nodeAffinity }}
        nodeAffinity:
          {{- toYaml . | nindent 10 }}
        {{- end }}
        # Two pods on one node may share a client and its caches. The report says so.
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- toYaml $labels | nindent 20 }}
      initContainers:
        {{- include "kaas.releaseCheck" (list . $shared (include "kaas.testResources" . | fromYaml)) | nindent 8 }}
      containers:
        {{- range $shared }}
        - name: {{ .name }}
          image: {{ include "kaas.image" $ }}
          imagePullPolicy: {{ include "kaas.pullPolicy" $.Values.image }}
          # Index 0 is the holder. Index 1 is the taker, whose log has the report.
          args: ["check-storage", "/volume", "--role", "$(JOB_COMPLETION_INDEX)", "--peer", "$(JOB_UID)"
            {{- range $flag := list "speed" "json" }}{{ if dig "test" $flag false $.Values.AsMap }}, "--{{ $flag }}"{{ end }}{{ end }}]
          env:
            - name: JOB_UID
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['controller-uid']"}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- toYaml $.Values.broker.containerSecurityContext | nindent 12 }}
          resources:
            {{- include "kaas.testResources" $ | nindent 12 }}
          volumeMounts:
            - {name: {{ .name }}, mountPath: /volume}
        {{- end }}
      volumes:
        {{- range $shared }}
        - name: {{ .name }}
          persistentVolumeClaim:
            claimName: {{ .claim }}
        {{- end }}
{{- end }}
