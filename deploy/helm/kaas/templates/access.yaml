{{- $name := include "kaas.fullname" . -}}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "kaas.metadata" (list . (include "kaas.serviceAccountName" .) .Values.serviceAccount.annotations) | nindent 2 }}
# Only the brokers' pods ask for a token.
automountServiceAccountToken: false
{{- end }}
{{- if .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  # The same name in every release, so that a second one in a namespace is refused: see _checks.tpl.
  {{- include "kaas.metadata" (list . "kaas-broker" dict) | nindent 2 }}
rules:
  - apiGroups: [kaas.rs]
    resources: [kafkatopics]
    verbs:
      - list # learn which topics are declared
      - watch # learn at once what has changed
      - create # a resource for a topic that a client made; as a dry run, whether the kind and the namespace live
      - patch # a client changed a topic
      - delete # a client deleted a topic
  - apiGroups: [kaas.rs]
    resources: [kafkatopics/status]
    verbs:
      - patch # say whether a topic is as its resource declares
  - apiGroups: [kaas.rs]
    resources: [kafkausers]
    verbs:
      - list # learn who may do what
      - watch # learn at once what has changed
      - create # one that was deleted with its CRD; as a dry run, whether the kind and the namespace live
  - apiGroups: [kaas.rs]
    resources: [kafkausers/status]
    verbs:
      - patch # say whether a user's rules are as its resource declares
  {{- if ne .Values.operator.enabled false }}
  - apiGroups: [""]
    resources: [secrets]
    # These are v1alpha1.CredentialsSecrets.
    resourceNames:
      - {{ $name }}-credentials
      {{- range untilStep 1 16 1 }}
      - {{ $name }}-credentials-{{ . }}
      {{- end }}
    verbs:
      - get # take SCRAM verifiers from the operator
  {{- end }}
  {{- with (.Values.mirrors).secrets }}
  - apiGroups: [kaas.rs]
    resources: [kafkamirrors]
    verbs:
      - list # learn which mirrors are declared
  - apiGroups: [kaas.rs]
    resources: [kafkamirrors/status]
    verbs:
      - patch # report the state and lag of a mirror
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson . }}
    verbs:
      - get # read the client properties for a mirror's source
  {{- end }}
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs:
      - create # the first controller; this verb cannot be limited to a name
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [kaas-controller]
    verbs:
      - get # see who was controller before, and whether the API server answers
      - update # show who is controller
  - apiGroups: [""]
    resources: [events]
    verbs:
      - create # tell what was done with a topic, and report faults of the storage
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs:
      - list # tell a broker that is away for a moment from one that was scaled away
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ quote $name }}]
    verbs:
      - get # pace a rolling update, and tell a new installation from a missing mount
  {{- if ne .Values.operator.enabled false }}
  - apiGroups: [kaas.rs]
    resources: [kafkaclusters]
    resourceNames: [{{ quote $name }}]
    verbs:
      - get # see whether the status is current
  - apiGroups: [kaas.rs]
    resources: [kafkaclusters/status]
    resourceNames: [{{ quote $name }}]
    verbs:
      - patch # report the controller, partitions without a leader, and deleted topics
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [kaas-operator]
    verbs:
      - get # notice that no operator keeps the condition Ready current
  {{- end }}
  - apiGroups: [""]
    resources: [pods/status]
    # At least 100, so that pods from `kubectl scale` become ready, too.
    resourceNames:
      {{- range until (int (max 100 (include "kaas.maxBrokers" .))) }}
      - {{ $name }}-{{ . }}
      {{- end }}
    verbs:
      - patch # a broker says on its pod that it serves its partitions; mark a fenced broker's pod as not ready
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "kaas.metadata" (list . $name dict) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kaas-broker
subjects:
  - kind: ServiceAccount
    name: {{ include "kaas.serviceAccountName" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
