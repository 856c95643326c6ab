# Every listener wants a login of another kind.
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_LISTENER_SECURITY_PROTOCOL_MAP" }}{{ .value }}{{ end }}{{ end }} = APPS:SASL_SSL,CERTS:SSL,TOKENS:SASL_SSL,PORT_FORWARD:SASL_PLAINTEXT
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_SUPER_USERS" }}{{ .value }}{{ end }}{{ end }} = User:ada;User:CN=ops,O=example
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_AUTHORIZATION_TYPE" "SSL_CERT_DIR" }}{{ .value }} {{ end }}{{ end }} = simple
# expect StatefulSet/kaas {{ range slice (index .spec.template.spec.containers 0).args 0 4 }}{{ slice . 25 }} {{ end }} = apps.connections.max.reauth.ms=3600000 apps.kaas.ssl.certificate.file=/tls/apps/tls.crt apps.kaas.ssl.key.file=/tls/apps/tls.key apps.sasl.enabled.mechanisms=SCRAM-SHA-512
# expect StatefulSet/kaas {{ range slice (index .spec.template.spec.containers 0).args 4 10 }}{{ slice . 25 }} {{ end }} = certs.kaas.ssl.certificate.file=/tls/certs/chain.pem certs.kaas.ssl.key.file=/tls/certs/key.pem certs.max.connections=100 certs.ssl.client.auth=required certs.ssl.truststore.location=/client-ca/certs/ca.crt port_forward.sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256
# expect StatefulSet/kaas {{ range slice (index .spec.template.spec.containers 0).args 14 20 }}{{ slice . 49 }} {{ end }} = expected.audience=kafka expected.issuer=https://id.example.com jwks.endpoint.refresh.ms=60000 jwks.endpoint.url=https://id.example.com/keys scope.claim.name=groups sub.claim.name=email
# expect StatefulSet/kaas {{ range .spec.template.spec.volumes }}{{ .name }} {{ end }} = data tls-apps tls-certs client-ca-certs tls-tokens trust-tokens-0 client
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).volumeMounts }}{{ if .readOnly }}{{ .mountPath }} {{ end }}{{ end }} = /tls/apps /tls/certs /client-ca/certs /tls/tokens /trust/tokens-0 /client
# expect Pod/kaas-test {{ slice (index .spec.containers 0).args 1 5 }} = [--bootstrap-server kaas-bootstrap:9093 --command-config /kaas-test-login/client.properties]
# expect ConfigMap/kaas-client {{ index .data "certs.properties" | printf "%q" }} = "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=/tls/certs/chain.pem\n"
broker:
  config: {listener.name.certs.max.connections: 100}
listeners:
  - name: apps
    port: 9093
    tls: true
    configuration: {brokerCertChainAndKey: {secretName: kaas-tls}}
    authentication: {type: scram-sha-512, maxSecondsWithoutReauthentication: 3600}
  - name: certs
    port: 9095
    tls: true
    configuration: {brokerCertChainAndKey: {secretName: other, certificate: chain.pem, key: key.pem}}
    authentication: {type: tls}
  - name: tokens
    port: 9096
    tls: true
    configuration: {brokerCertChainAndKey: {secretName: kaas-tls}}
    authentication:
      type: oauth
      validIssuerUri: https://id.example.com
      jwksEndpointUri: https://id.example.com/keys
      jwksRefreshSeconds: 60
      checkAudience: true
      clientId: kafka
      userNameClaim: email
      groupsClaim: $.groups
      tlsTrustedCertificates: [{secretName: issuer, certificate: ca.crt}]
authorization:
  type: simple
  superUsers: [User:ada, "User:CN=ops,O=example"]
