# refused: listeners[0]: clients would send their tokens unencrypted. Set tls=true.
# refused: listeners[0].authentication.introspectionEndpointUri is not supported with type oauth. Remove it.
# refused: listeners[0].authentication.validIssuerUri is missing.
# refused: listeners[0].authentication.jwksEndpointUri is missing.
# refused: listeners[0].authentication: set both checkAudience=true and clientId
# refused: listeners[0].authentication.tlsTrustedCertificates[0] needs secretName
listeners:
  - name: tokens
    port: 9093
    authentication:
      type: oauth
      introspectionEndpointUri: https://id.example.com/introspect
      clientId: kafka
      tlsTrustedCertificates: [{certificate: ca.crt}]
