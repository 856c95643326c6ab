{{- $name := include "kaas.fullname" . -}}
{{- $broker := .Values.broker -}}
{{- $pool := (include "kaas.pool" . | fromYaml).pool -}}
{{- $remote := include "kaas.remoteStorage" . | fromYaml -}}
{{- $scale := include "kaas.scale" . | fromYaml -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- /* A new broker reads this, and delays its readiness while others wait to be replaced. */}}
  {{- $pace := dict "kaas.rs/min-ready-seconds" (toString (int $broker.minReadySeconds)) }}
  {{- /* deploy/backup.sh reads the Secrets, and the next upgrade the namespaces and stated values. */}}
  {{- $records := dict "kaas.rs/declared-replicas" $scale.declared "kaas.rs/secrets" (include "kaas.namedSecrets" .)
    "kaas.rs/trusted-namespaces" (include "kaas.admittedNamespaces" .) "kaas.rs/stated-values" (include "kaas.statedValues" .) }}
  {{- include "kaas.metadata" (list . $name (merge $records $pace)) | nindent 2 }}
spec:
  {{- with $scale.replicas }}
  replicas: {{ . }}
  {{- end }}
  serviceName: {{ $name }}-brokers
  # With OrderedReady, a broker that cannot start would keep its own correction from being rolled out.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  {{- if not .Values.rbac.create }}
  # A Role of your own may not let brokers read this StatefulSet. Not every Kubernetes follows this field with Parallel.
  minReadySeconds: {{ $broker.minReadySeconds }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "kaas.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "kaas.selectorLabels" . | fromYaml) $broker.podLabels .Values.commonLabels | toYaml | nindent 8 }}
      annotations:
        {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/path" "/metrics" }}
        {{- with include "kaas.secretChecksum" . }}
        kaas.rs/config-checksum: {{ quote . }}
        {{- end }}
        {{- merge (deepCopy $broker.podAnnotations) .Values.commonAnnotations $scrape | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "kaas.serviceAccountName" . }}
      automountServiceAccountToken: true
      # Variables such as KAAS_PORT, which Kubernetes makes for Services, look like settings of the broker.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ $broker.terminationGracePeriodSeconds }}
      {{- if $broker.readinessGate }}
      readinessGates:
        - conditionType: kaas.rs/PartitionsReady
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "kaas.podSecurityContext" . | nindent 8 }}
      {{- with $broker.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with $broker.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $broker.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "kaas.affinity" . | fromYaml }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "kaas.spread" . }}
      topologySpreadConstraints:
        {{- . | nindent 8 }}
      {{- end }}
      {{- with $broker.initContainers }}
      initContainers:
        {{- include "kaas.releaseCheck" (list $ (include "kaas.volumes" $ | fromYaml).volumes $broker.resources) | nindent 8 }}
        {{- range . }}
        {{- $container := deepCopy . }}
        {{- $_ := set $container "securityContext" (default $broker.containerSecurityContext .securityContext) }}
        {{- list $container | toYaml | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        - name: kaas
          image: {{ include "kaas.image" . }}
          imagePullPolicy: {{ include "kaas.pullPolicy" .Values.image }}
          # `kubectl describe pod` tells why a broker cannot start.
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- toYaml $broker.containerSecurityContext | nindent 12 }}
          {{- with include "kaas.arguments" . }}
          args:
            {{- . | trim | nindent 12 }}
          {{- end }}
          env:
            {{- include "kaas.environment" . | nindent 12 }}
            {{- with $broker.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with include "kaas.envFrom" . }}
          envFrom:
            {{- . | nindent 12 }}
          {{- end }}
          ports:
            {{- range (include "kaas.listeners" . | fromYaml).listeners }}
            - name: {{ .name }}
              containerPort: {{ .port }}
            {{- end }}
            - name: peers
              containerPort: {{ include "kaas.peerPort" . }}
            - name: health
              containerPort: 8080
          # /healthz answers as soon as the directories are open. That may take long while a file server is slow,
          # and a restart would only begin anew.
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          # /readyz says whether requests are answered and the broker has opened its first partitions. An upgrade waits
          # for that. A partition that cannot be taken over does not count: /healthz names it.
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          # /healthz answers 200 while storage hangs and while partitions are taken over: no restart helps there. A
          # process is ended after a minute without an answer, or of 503 for a dead mount. The others have taken its
          # partitions long before.
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            {{- toYaml $broker.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: {{ .Values.storage.mountPath }}
            {{- if .Values.storage.controlPlane.enabled }}
            - name: cluster
              mountPath: {{ .Values.storage.controlPlane.mountPath }}
            {{- end }}
            {{- range $pool }}
            - name: vol-{{ .name }}
              mountPath: /vols/{{ .name }}
            {{- end }}
            {{- with $remote.mountPath }}
            - name: remote-storage
              mountPath: {{ quote . }}
            {{- end }}
            {{- with include "kaas.certificateMounts" . }}
            {{- . | trim | nindent 12 }}
            {{- end }}
            {{- if kindIs "slice" .Values.teams }}
            - name: kaas-teams
              mountPath: /var/run/kaas-teams
              readOnly: true
            {{- end }}
            {{- with $broker.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: {{ include "kaas.dataClaim" . }}
        {{- if .Values.storage.controlPlane.enabled }}
        - name: cluster
          persistentVolumeClaim:
            claimName: {{ (include "kaas.controlPlaneClaim" . | fromYaml).name }}
        {{- end }}
        {{- range $pool }}
        - name: vol-{{ .name }}
          persistentVolumeClaim:
            claimName: {{ .claim }}
        {{- end }}
        {{- with $remote.existingClaim }}
        - name: remote-storage
          persistentVolumeClaim:
            claimName: {{ quote . }}
        {{- end }}
        {{- with include "kaas.certificateVolumes" . }}
        {{- . | trim | nindent 8 }}
        {{- end }}
        {{- if kindIs "slice" .Values.teams }}
        - name: kaas-teams
          configMap:
            name: {{ $name }}-teams
        {{- end }}
        {{- with $broker.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
