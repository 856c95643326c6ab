# refused: users.allowClusterAccess=false has no effect while everybody may do everything. Set authorization.type=simple.
users: {allowClusterAccess: false}
