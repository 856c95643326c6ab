# Each issuer has its own CAs, and any audience is accepted only where that is asked for.
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "SSL_CERT_DIR" "KAAS_OPERATOR" }}{{ .name }} {{ end }}{{ end }} = KAAS_OPERATOR
# expect StatefulSet/kaas {{ range slice (index .spec.template.spec.containers 0).args 0 4 }}{{ slice . 49 }} {{ end }} = any.audience=true fallback.claim.name=azp fallback.prefix=client- jwks.ca.files=/trust/a-0/ca.crt;/trust/a-1/new.pem
# expect StatefulSet/kaas {{ range slice (index .spec.template.spec.containers 0).args 9 11 }}{{ slice . 49 }} {{ end }} = jwks.ca.files=/var/run/secrets/kubernetes.io/serviceaccount/ca.crt jwks.token.files=/var/run/secrets/kubernetes.io/serviceaccount/token
# expect StatefulSet/kaas {{ range slice (index .spec.template.spec.containers 0).args 17 20 }}{{ slice . 25 }} {{ end }} = c.kaas.ssl.certificate.file=/tls/c/tls.crt c.kaas.ssl.key.file=/tls/c/tls.key c.oauthbearer.sasl.oauthbearer.expected.audience=kafka,events
# expect StatefulSet/kaas {{ range .spec.template.spec.volumes }}{{ .name }} {{ end }} = data tls-a tls-b tls-c trust-a-0 trust-a-1 client
broker:
  config: {listener.name.c.oauthbearer.sasl.oauthbearer.expected.audience: "kafka,events"}
listeners:
  - name: a
    port: 9093
    tls: true
    authentication:
      type: oauth
      validIssuerUri: https://id.example.com
      jwksEndpointUri: https://id.example.com/keys
      checkAudience: false
      fallbackUserNameClaim: azp
      fallbackUserNamePrefix: client-
      tlsTrustedCertificates: [{secretName: old}, {secretName: new, certificate: new.pem}]
  - name: b
    port: 9095
    tls: true
    authentication:
      type: oauth
      validIssuerUri: https://kubernetes.default.svc.cluster.local
      jwksEndpointUri: https://kubernetes.default.svc/openid/v1/jwks
      checkAudience: true
      clientId: kafka
      serverBearerTokenLocation: /var/run/secrets/kubernetes.io/serviceaccount/token
      tlsTrustedCertificates: [{path: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}]
  - name: c
    port: 9096
    tls: true
    authentication:
      type: oauth
      validIssuerUri: https://public.example.com
      jwksEndpointUri: https://public.example.com/keys
      checkAudience: false
