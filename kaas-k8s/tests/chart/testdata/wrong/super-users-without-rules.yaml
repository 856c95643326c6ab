# refused: authorization.superUsers has no effect without authorization. Set authorization.type=simple, too.
authorization: {superUsers: ["User:ada"]}
