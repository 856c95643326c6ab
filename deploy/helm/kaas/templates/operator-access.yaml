{{- $name := include "kaas.operatorName" . -}}
{{- $account := include "kaas.operatorServiceAccountName" . -}}
{{- if and (ne .Values.operator.enabled false) .Values.operator.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "kaas.metadata" (list . $account .Values.operator.serviceAccount.annotations) | nindent 2 }}
# Only the operator's pods ask for a token.
automountServiceAccountToken: false
{{- end }}
{{- if and (ne .Values.operator.enabled false) .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "kaas.metadata" (list . $name dict) | nindent 2 }}
rules:
  - apiGroups: [kaas.rs]
    resources: [kafkatopics]
    verbs:
      - list # mark them while the brokers have no controller
  - apiGroups: [kaas.rs]
    resources: [kafkaclusters, kafkausers]
    verbs:
      - get # check the cache before credentials change or a Service is deleted
      - list # fill the cache
      - watch # keep it current
  - apiGroups: [kaas.rs]
    resources: [kafkaclusters/status, kafkatopics/status, kafkausers/status]
    verbs:
      - patch # report conditions
  - apiGroups: [""]
    resources: [secrets]
    verbs:
      - get # be sure that a Secret is gone before its password ends
      - list # fill the cache
      - watch # notice a changed password
      - create # credentials and certificates
      - update # rotate them
      - delete # remove those that are no longer declared
  - apiGroups: [""]
    resources: [services]
    verbs: [list, watch, create, update, delete] # one for each broker and listener
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch] # which brokers exist, and their nodes for node ports
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [list] # notice a Job that fails or does not start
  - apiGroups: [""]
    resources: [events]
    verbs: [list] # quote why a pod, a claim or a load balancer is stuck
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get] # name the claim that is not bound, or does not grow
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [{{ $name | quote }}]
    verbs: [get] # notice that the next operator's pod cannot be created
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "kaas.fullname" . | quote }}]
    verbs:
      - get # follow `kubectl scale` and autoscalers
      - patch # remove their entry from managedFields, which Helm 4 would report as a conflict
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list, watch, create] # the addresses that brokers advertise
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "kaas.fullname" . }}-addresses]
    verbs: [update]
  # These two rules stay when no listener needs them: the objects of a removed one must be deleted.
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, list, create, update, delete]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [tlsroutes]
    verbs: [get, list, create, update, delete]
  {{- $routes := .Capabilities.APIVersions.Has "route.openshift.io/v1" }}
  {{- range (include "kaas.listeners" . | fromYaml).listeners }}{{ $routes = or $routes (eq .type "route") }}{{ end }}
  {{- if $routes }}
  - apiGroups: [route.openshift.io]
    resources: [routes]
    verbs: [get, list, create, update, delete]
  - apiGroups: [route.openshift.io]
    resources: [routes/custom-host]
    verbs: [create] # choose the host name of a Route
  {{- end }}
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs:
      - create # the first leader; this verb cannot be limited to a name
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [kaas-operator]
    verbs:
      - get # see who leads
      - update # take and renew the leadership
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [kaas-controller]
    verbs:
      - get # notice that the brokers have no controller
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs:
      - create # report transitions and a new leader
      - patch # count an event that repeats
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "kaas.metadata" (list . $name dict) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
