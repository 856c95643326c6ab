# Constraints and anti-affinity without a selector get that of their pods, and others keep theirs.
# expect StatefulSet/kaas {{ range .spec.template.spec.topologySpreadConstraints }}{{ index .labelSelector.matchLabels "app.kubernetes.io/component" }} {{ end }} = broker broker other
# expect StatefulSet/kaas {{ range .spec.template.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution }}{{ len .labelSelector }} {{ end }} = 1 0
# expect StatefulSet/kaas {{ range .spec.template.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution }}{{ .podAffinityTerm.topologyKey }} {{ len .podAffinityTerm.labelSelector.matchLabels }}{{ end }} = kubernetes.io/hostname 3
# expect Deployment/kaas-operator {{ range .spec.template.spec.topologySpreadConstraints }}{{ index .labelSelector.matchLabels "app.kubernetes.io/component" }}{{ end }} = operator
# expect Deployment/kaas-operator {{ range .spec.template.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution }}{{ index .podAffinityTerm.labelSelector.matchLabels "app.kubernetes.io/component" }}{{ end }} = operator
storage: {className: nfs-csi}
broker:
  replicaCount: 3
  topologySpreadConstraints:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}
    - {topologyKey: rack, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {}}
    - {topologyKey: room, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app.kubernetes.io/component: other}}}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}, {topologyKey: room, labelSelector: {}}]
operator:
  topologySpreadConstraints: [{topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: rack}}]
