# The peers of one listener enable the policies. A peer is shown by the values of its labels.
# expect NetworkPolicy/kaas-brokers {{ range .spec.ingress }}{{ (index .ports 0).port }}:{{ range .from }}({{ range .podSelector.matchLabels }} {{ . }}{{ end }} ){{ else }}all{{ end }} {{ end }} = 9092:( shop )( kaas kaas ) 9095:all 9094:( broker kaas kaas )
# expect NetworkPolicy/kaas-brokers {{ range .spec.podSelector.matchLabels }}{{ . }} {{ end }} = broker kaas kaas
# expect NetworkPolicy/kaas-operator {{ range .spec.podSelector.matchLabels }}{{ . }} {{ end }} = operator kaas kaas
listeners:
  - {name: apps, port: 9092, networkPolicyPeers: [{podSelector: {matchLabels: {app: shop}}}]}
  - {name: open, port: 9095, authentication: {type: scram-sha-512}}
  - {name: later, port: 9096, enabled: false}
