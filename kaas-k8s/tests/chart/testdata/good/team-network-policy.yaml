# Teams do not reach port 8080, which shows the topics and groups of all of them.
# expect NetworkPolicy/kaas-brokers {{ range .spec.ingress }}{{ if eq (print (index .ports 0).port) "8080" }}{{ .from }}{{ end }}{{ end }} = [map[namespaceSelector:map[matchExpressions:[map[key:kubernetes.io/metadata.name operator:NotIn values:[shop billing]]]]]]
# expect NetworkPolicy/kaas-operator {{ range (index .spec.ingress 0).from }}{{ (index .namespaceSelector.matchExpressions 0).values }}{{ end }} = [shop billing]
# expect ConfigMap/kaas-teams {{ index .data "teams.json" }} = {"teams":[{"maxBytes":10737418240,"namespace":"shop","prefix":"shop."},{"namespace":"billing","prefix":"billing."}]}
teams: [{namespace: shop, maxBytes: 10Gi}, {namespace: billing, maxBytes: null}]
networkPolicy: {enabled: true, trustedNamespaces: ["*"]}
authorization: {type: simple}
listeners: [{name: apps, port: 9093, authentication: {type: scram-sha-512}}]
rbac: {create: false}
