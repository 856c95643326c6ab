# refused: observability.podMonitor: no pod may read the metrics.
observability: {podMonitor: {enabled: true}}
