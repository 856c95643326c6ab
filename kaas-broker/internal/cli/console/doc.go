// Package console is a Kafka client for people at a terminal and for scripts: what `kaas produce`
// and `kaas consume` do, on any Kafka. [Produce] writes lines as records, [Consume] shows records.
//
// Both first wait until each partition's leader answers at the address that it advertises, and say
// what they wait for. That is where most first tries fail, and what a Kafka client by itself keeps
// trying in silence.
package console
