{{- if (.Values.canary).enabled }}
{{- $name := include "kaas.canaryName" . }}
{{- $listener := first (include "kaas.nearestListeners" . | fromYaml).listeners }}
{{- $flags := splitList " " (include "kaas.clientFlags" (list . $listener)) }}
{{- $secret := printf "%s-canary-login" (include "kaas.fullname" .) }}
{{- if $listener.login }}
{{- $flags = list "--bootstrap-server" (include "kaas.bootstrapServer" .) "--command-config" (printf "/%s/client.properties" $secret) }}
{{- end }}
{{- $host := ternary "" "localhost" (not (empty (include "kaas.metricsPeers" .))) }}
# `kaas drill --forever`. Where clients have to log in, it does as client.properties in the Secret RELEASE-canary-login says.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "kaas.metadata" (list . $name dict) | nindent 2 }}
spec:
  # Stopped brokers could neither serve it, nor delete its topics.
  replicas: {{ min 1 (int (include "kaas.maxBrokers" .)) }}
  selector:
    matchLabels:
      {{- include "kaas.canarySelectorLabels" . | nindent 6 }}
  template:
    metadata:
      {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/path" "/metrics" }}
      {{- $pod := include "kaas.jobPodMetadata" (list . "canary" .Values.canary) | fromYaml }}
      {{- merge $pod (dict "annotations" $scrape) | toYaml | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # It deletes its topics and groups when it stops.
      terminationGracePeriodSeconds: 60
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "kaas.podSecurityContext" . | nindent 8 }}
      {{- range $key := list "nodeSelector" "tolerations" }}
      {{- with get $.Values.broker $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      containers:
        - name: canary
          image: {{ include "kaas.image" . }}
          imagePullPolicy: {{ include "kaas.pullPolicy" .Values.image }}
          args: {{ concat (list "drill" "--forever" "--metrics-addr" (print $host ":8080")) $flags | toJson }}
          ports:
            - {name: metrics, containerPort: 8080}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- toYaml .Values.broker.containerSecurityContext | nindent 12 }}
          resources:
            {{- .Values.canary.resources | default (include "kaas.testResources" . | fromYaml) | toYaml | nindent 12 }}
          {{- if or $listener.login $listener.secret }}
          volumeMounts:
            {{- if $listener.secret }}
            - {name: certificate, mountPath: /tls/{{ $listener.name }}, readOnly: true}
            - {name: client, mountPath: /client, readOnly: true}
            {{- end }}
            {{- if $listener.login }}
            - {name: login, mountPath: /{{ $secret }}, readOnly: true}
            {{- end }}
      volumes:
        {{- if $listener.secret }}
        - name: certificate
          secret:
            secretName: {{ $listener.secret }}
            items: [{key: {{ $listener.trusted }}, path: {{ $listener.trusted }}}]
        - name: client
          configMap: {name: {{ include "kaas.fullname" . }}-client}
        {{- end }}
        {{- if $listener.login }}
        - name: login
          secret: {secretName: {{ $secret }}}
        {{- end }}
          {{- end }}
{{- if include "kaas.hasNetworkPolicies" . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "kaas.metadata" (list . $name dict) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "kaas.canarySelectorLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  {{- with include "kaas.metricsPeers" . }}
  ingress:
    - ports: [{port: 8080, protocol: TCP}]
      {{- with fromJsonArray . }}
      from: {{ toJson . }}
      {{- end }}
  {{- end }}
{{- end }}
{{- end }}
