# The brokers get plain numbers, and metricsPeers replace the default for teams.
# expect ConfigMap/kaas-teams {{ index .data "teams.json" }} = {"teams":[{"maxBytes":10737418240,"namespace":"t0","prefix":"t0."},{"maxBytes":10737418240,"namespace":"t1","prefix":"t1."},{"maxBytes":10737418240,"namespace":"t2","prefix":"t2."},{"maxBytes":10000000000,"namespace":"t3","prefix":"t3."},{"maxBytes":10000000000,"namespace":"t4","prefix":"t4."},{"maxBytes":1000000000,"namespace":"t5","prefix":"t5."},{"maxBytes":1000000000,"namespace":"t6","prefix":"t6."},{"maxBytes":1649267441664,"namespace":"t7","prefix":"t7."},{"maxBytes":10737418240,"namespace":"t8","prefix":"t8."},{"maxBytes":10737418240,"namespace":"t9","prefix":"t9."},{"maxBytes":1234567890123,"namespace":"t10","prefix":"t10."},{"maxBytes":25000000000,"namespace":"t11","prefix":"t11."},{"maxBytes":4503599627370496,"namespace":"t12","prefix":"t12."}]}
# expect NetworkPolicy/kaas-operator {{ (index .spec.ingress 0).from }} = [map[podSelector:map[matchLabels:map[app:prometheus]]]]
teams:
  - {namespace: t0, maxBytes: 10Gi}
  - {namespace: t1, maxBytes: 10GiB}
  - {namespace: t2, maxBytes: 10 GiB}
  - {namespace: t3, maxBytes: "10G"}
  - {namespace: t4, maxBytes: 10GB}
  - {namespace: t5, maxBytes: 1e9}
  - {namespace: t6, maxBytes: "1e9"}
  - {namespace: t7, maxBytes: 1.5Ti}
  - {namespace: t8, maxBytes: 10737418240}
  - {namespace: t9, maxBytes: "10737418240"}
  - {namespace: t10, maxBytes: 1234567890123}
  - {namespace: t11, maxBytes: 2.5e+10}
  - {namespace: t12, maxBytes: 4Pi}
networkPolicy: {metricsPeers: [{podSelector: {matchLabels: {app: prometheus}}}]}
authorization: {type: simple}
listeners: [{name: apps, port: 9093, authentication: {type: scram-sha-512}}]
rbac: {create: false}
