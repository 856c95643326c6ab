# refused: listeners[0].authentication needs an audience: set checkAudience=true, and clientId
# refused: listeners[0].authentication.fallbackUserNamePrefix has no effect without fallbackUserNameClaim.
listeners:
  - name: tokens
    port: 9093
    tls: true
    authentication:
      type: oauth
      validIssuerUri: https://id.example.com
      jwksEndpointUri: https://id.example.com/keys
      fallbackUserNamePrefix: client-
