{{- include "kaas.immutableJob" (list . (include "kaas.repairJob" .)) }}

{{- define "kaas.repairJob" -}}
{{- $storage := .Values.storage -}}
{{- $backup := include "kaas.backup" . | fromYaml -}}
{{- if or $storage.repair $backup.restore $storage.rotateKeys }}
{{- if and $storage.repair $storage.controlPlane.move }}
{{- fail "storage.repair and storage.controlPlane.move exclude each other. Repair the volumes first." }}
{{- end }}
{{- $volumes := (include "kaas.volumes" . | fromYaml).volumes }}
{{- $own := $volumes }}
{{- $name := "repair" }}
{{- $args := list "repair-volumes" }}
{{- $downloads := list }}
{{- if $storage.rotateKeys }}
{{- if or $storage.repair $storage.rebuildAssignment $storage.rebuildClusterDir $storage.controlPlane.move $backup.restore }}
{{- fail "storage.rotateKeys excludes a repair, a move and a restore. Finish those first." }}
{{- end }}
{{- $name = "rotate-keys" }}
{{- $args = list $name }}
{{- end }}
{{- /* A restore ends with the repair, and takes its flags. */}}
{{- if $backup.restore }}
{{- $name = "restore" }}
{{- $args = list "snapshots" "restore" }}
{{- range $volumes }}
{{- $dir := include "kaas.snapshotDir" . }}
{{- $args = append $args $dir }}
{{- /* With the target /, restic would fail to set the owners of the mount points. */}}
{{- $download := list "restore" (printf "%s:%s" $backup.restore $dir) "--target" $dir "--host" $backup.host }}
{{- $mounts := list (dict "name" .name "mountPath" .path) }}
{{- $container := include "kaas.restic" (list $ (printf "download-%s" .name) $download $mounts) | fromYaml }}
{{- $downloads = append $downloads (set $container "command" (list "/tmp/programs/kaas" "backups" "restic" "--")) }}
{{- end }}
{{- $args = concat $args (default list $backup.restoreFlags) }}
{{- end }}
{{- $args = concat $args (list "--data-dir" $storage.mountPath) }}
{{- if $storage.controlPlane.enabled }}{{ $args = concat $args (list "--cluster-dir" $storage.controlPlane.mountPath) }}{{ end }}
{{- with include "kaas.logDirs" . }}{{ $args = concat $args (list "--log-dirs" .) }}{{ end }}
{{- if $storage.rebuildAssignment }}{{ $args = append $args "--rebuild-assignment" }}{{ end }}
{{- if $storage.rebuildClusterDir }}{{ $args = append $args "--rebuild-cluster-dir" }}{{ end }}
{{- if $storage.repair }}{{ range $storage.lostVolumes }}{{ $args = append $args (printf "--lost-volume=%s" .) }}{{ end }}{{ end }}
{{- $remote := include "kaas.remoteStorage" . | fromYaml }}
{{- with $remote.url }}{{ $args = concat $args (list "--remote-storage" .) }}{{ end }}
{{- with $remote.onRepair }}{{ $args = append $args (printf "--%s-remote" .) }}{{ end }}
{{- with $remote.existingClaim }}
{{- $volumes = append $volumes (dict "name" "remote-storage" "path" $remote.mountPath "claim" .) }}
{{- end }}
{{- /* The brokers' extra variables and volumes may hold a bucket's credentials, proxy or CA. */}}
{{- $bucket := hasPrefix "s3://" $remote.url }}
{{- range $key, $value := mergeOverwrite (dict "kaas.storage.group.access" true) .Values.broker.config }}
{{- if hasPrefix "kaas.storage." $key }}
{{- $args = concat $args (list "--override" (printf "%s=%s" $key (include "kaas.text" $value))) }}
{{- end }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "kaas.metadata" (list . (printf "%s-%s" (include "kaas.fullname" .) $name) dict) | nindent 2 }}
spec:
  # A failure needs a person, and the pod's log is the report.
  backoffLimit: 0
  template:
    metadata:
      {{- include "kaas.jobPodMetadata" (list . $name .Values.jobs) | nindent 6 }}
    spec:
      restartPolicy: Never
      {{- if and $backup.restore (or (not $bucket) $remote.existingSecret) }}
      serviceAccountName: {{ quote $backup.account }}
      {{- else }}
      # OpenShift derives the user from the account, and a bucket may need its cloud role.
      serviceAccountName: {{ include "kaas.serviceAccountName" . }}
      {{- end }}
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
      {{- with $downloads }}
      initContainers:
        {{- include "kaas.releaseCheck" (list $ $own $.Values.broker.resources) | nindent 8 }}
        {{- include "kaas.copyPrograms" $ | nindent 8 }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: {{ $name }}
          image: {{ include "kaas.image" . }}
          imagePullPolicy: {{ include "kaas.pullPolicy" .Values.image }}
          args: {{ toJson $args }}
          env:
            {{- include "kaas.releaseVariables" (list . $own) | nindent 12 }}
          {{- with and $bucket .Values.broker.extraEnv }}
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with and $bucket (include "kaas.envFrom" .) }}
          envFrom:
            {{- . | nindent 12 }}
          {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- toYaml .Values.broker.containerSecurityContext | nindent 12 }}
          resources:
            {{- toYaml .Values.broker.resources | nindent 12 }}
          volumeMounts:
            {{- range $volumes }}
            - name: {{ .name }}
              mountPath: {{ .path }}
            {{- end }}
            {{- with and $bucket .Values.broker.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- range $volumes }}
        - name: {{ .name }}
          persistentVolumeClaim:
            claimName: {{ quote .claim }}
        {{- end }}
        {{- $extra := ternary (default list .Values.broker.extraVolumes) list $bucket }}
        {{- if $backup.restore }}{{ $extra = concat $extra (include "kaas.resticVolumes" . | fromYamlArray) | uniq }}{{ end }}
        {{- with $extra }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}
