# refused: users.allowClusterAccess=false has no effect without authorization. Set authorization.type=simple.
users: {allowClusterAccess: false}
