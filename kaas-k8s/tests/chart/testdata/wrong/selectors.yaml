# refused: selectors
observability: {selectors: {brokers: '{job="kaas"}'}}
