# refused: teams cannot be kept apart without authorization.
# refused: allow.everyone.if.no.acl.found would open the topics of each team to the others.
# refused: teams: the namespace kafka belongs to the brokers, or to another team.
# refused: teams: the namespace twice belongs to the brokers, or to another team.
# refused: teams: the prefix shop.eu. begins with shop., so two teams would own its names.
# refused: teams: "__" is no prefix.
# refused: authorization.superUsers: the team shop could declare User:CN=shop.admin.
teams:
  - {namespace: eu, prefix: shop.eu.}
  - {namespace: kafka}
  - {namespace: shop}
  - {namespace: twice}
  - {namespace: twice, prefix: __}
authorization: {superUsers: ["User:CN=shop.admin"]}
broker:
  config: {allow.everyone.if.no.acl.found: true}
