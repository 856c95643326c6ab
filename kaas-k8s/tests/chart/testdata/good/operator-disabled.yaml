# Nothing of the operator is left.
# helm --api-versions monitoring.coreos.com/v1
# expect no Deployment/kaas-operator
# expect no ServiceAccount/kaas-operator
# expect no Role/kaas-operator
# expect no RoleBinding/kaas-operator
# expect no PodMonitor/kaas-operator
# expect no NetworkPolicy/kaas-operator
# expect NetworkPolicy/kaas-brokers {{ .spec.policyTypes }} = [Ingress]
networkPolicy: {trustedNamespaces: [monitoring]}
operator: {enabled: false}
observability: {podMonitor: {enabled: true}}
