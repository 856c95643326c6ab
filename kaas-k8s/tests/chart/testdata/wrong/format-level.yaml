# refused: Brokers run only at format level 5, and the values ask for 3. Remove broker.formatLevel
broker: {formatLevel: 3}
