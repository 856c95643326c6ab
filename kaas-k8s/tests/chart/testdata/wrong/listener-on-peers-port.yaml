# refused: listeners[0].port 9094 is taken by the connections between brokers (broker.peerPort). Choose another one.
listeners:
  - {name: plain, port: 9094}
