# What the chart needs where it cannot read the cluster. It gives the objects of the defaults.
networkPolicy: {trustedNamespaces: []}
users: {allowUnenforcedACLs: false}
