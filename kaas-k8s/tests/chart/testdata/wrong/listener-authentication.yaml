# refused: listeners[0].authentication.type "custom" is not supported. Use scram-sha-512, scram-sha-256, plain, tls, oauth or none.
# refused: listeners[1].authentication.type=tls needs listeners[1].tls=true
# refused: listeners[2]: clients would send their passwords unencrypted. Set tls=true, or authentication.type=scram-sha-512.
# refused: listeners[3].authentication.sasl is not supported with type scram-sha-512. Remove it. Supported are: type, maxSecondsWithoutReauthentication.
listeners:
  - {name: one, port: 9092, authentication: {type: custom, sasl: true}}
  - {name: two, port: 9093, authentication: {type: mtls}}
  - {name: three, port: 9095, authentication: {type: plain}}
  - {name: four, port: 9096, authentication: {type: scram-sha-512, sasl: true}}
