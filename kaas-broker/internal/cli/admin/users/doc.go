// Package users asks any Kafka who may log in with a password, what users may do and how much, and
// changes it: the requests behind `kaas users`, `kaas quotas` and manifests of kind KafkaUser. It
// goes through Kafka's admin API, versions 2.7 and later.
//
// Passwords leave the machine only salted and hashed (KIP-554). Errors wrap the *kerr.Error that
// the brokers answered, and hold no secret.
package users
