# refused: authorization.type: "opa" is not supported. Use simple, or leave it empty to allow everything.
# refused: authorization.superUsers: "ada" is no principal. Write User:ada.
# refused: broker.config: super.users is set by the chart. Remove it and set authorization.superUsers.
authorization: {type: opa, superUsers: [ada]}
broker:
  config: {super.users: "User:ada"}
