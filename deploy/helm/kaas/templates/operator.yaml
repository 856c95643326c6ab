{{- $operator := .Values.operator -}}
{{- if ne $operator.enabled false }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "kaas.metadata" (list . (include "kaas.operatorName" .) dict) | nindent 2 }}
spec:
  replicas: {{ $operator.replicaCount }}
  selector:
    matchLabels:
      {{- include "kaas.operatorSelectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "kaas.operatorSelectorLabels" . | fromYaml) $operator.podLabels .Values.commonLabels | toYaml | nindent 8 }}
      annotations:
        {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/path" "/metrics" }}
        {{- merge (deepCopy $operator.podAnnotations) .Values.commonAnnotations $scrape | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "kaas.operatorServiceAccountName" . }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- toYaml $operator.podSecurityContext | nindent 8 }}
      {{- $placement := deepCopy $operator }}
      {{- include "kaas.selectOwnPods" (list (include "kaas.operatorSelectorLabels" $) (default list $placement.topologySpreadConstraints) (default dict $placement.affinity)) }}
      {{- range $key := list "priorityClassName" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
      {{- with get $placement $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      containers:
        - name: kaas-operator
          image: {{ include "kaas.operatorImage" . }}
          imagePullPolicy: {{ include "kaas.pullPolicy" (merge (deepCopy $operator.image) .Values.image) }}
          command: [/kaas-operator]
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- toYaml $operator.containerSecurityContext | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: KAAS_CLUSTER_NAME
              value: {{ include "kaas.fullname" . }}
            - name: KAAS_SECRET_PREFIX
              value: {{ default "" $operator.secretPrefix | quote }}
            - name: KAAS_PASSWORD_OVERLAP
              value: {{ default "1h" $operator.passwordOverlap | quote }}
            {{- if include "kaas.restrictsUsers" . }}
            - name: KAAS_RESTRICT_USERS
              value: "true"
            {{- end }}
            {{- with (include "kaas.secretNamespaces" . | fromYaml).all }}
            - name: KAAS_SECRET_NAMESPACES
              value: {{ join "," . | quote }}
            {{- end }}
            {{- if .Values.teams }}
            - name: KAAS_TEAMS
              value: {{ include "kaas.teams" . | quote }}
            {{- end }}
            {{- with ($operator.clusterCa).existingSecret }}
            - name: KAAS_CLUSTER_CA_SECRET
              value: {{ quote . }}
            {{- end }}
            {{- with ($operator.clientsCa).existingSecret }}
            - name: KAAS_CLIENTS_CA_SECRET
              value: {{ quote . }}
            {{- end }}
            {{- if not (or (include "kaas.metricsPeers" .) (hasKey (include "kaas.variablesOf" $operator.extraEnv | fromYaml) "KAAS_METRICS_ADDR")) }}
            - name: KAAS_METRICS_ADDR
              value: localhost:8080
            {{- end }}
            - name: KAAS_LOG_LEVEL
              value: {{ .Values.observability.logs.level }}
            - name: KAAS_LOG_FORMAT
              value: {{ .Values.observability.logs.format }}
            {{- with include "kaas.telemetryVariables" . }}
            {{- . | trim | nindent 12 }}
            {{- end }}
            {{- with $operator.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: metrics
              containerPort: 8080
            - name: health
              containerPort: 8081
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            {{- toYaml $operator.resources | nindent 12 }}
{{- end }}
