// Package teams decides what the KafkaTopic and KafkaUser resources of a namespace may declare.
//
// A team is a namespace that owns a prefix. The prefix alone decides which namespace declares a
// topic or a user, and the names without one belong to the brokers' namespace. The brokers and the
// operator pass every resource through Teams.ConfineTopic or Teams.ConfineUser. Both copy only what
// they know to be allowed, so a new field or annotation is forbidden until it is added here.
//
// A team can write every part of its resources, also the status, and every Secret of its namespace.
//
// A linter or an admission webhook can apply the same rules before a resource reaches the cluster. [Parse]
// reads the list of teams.
package teams
