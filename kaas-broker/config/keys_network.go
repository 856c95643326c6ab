package config

import "github.com/kaas-rs/kaas/kaas-broker/config/configdef"

const keyPerAddress = "max.connections.per.ip.overrides"

// networkKeys are the keys about connections.
var networkKeys = []Key{
	served("advertised.listeners", configdef.TypeString, null, dynamic, nil,
		"Addresses that clients are told to connect to, if they differ from listeners."),
	served("connections.max.idle.ms", configdef.TypeLong, "600000", static, nil,
		"Idle timeout of a connection. A negative value disables it."),
	ignored("control.plane.listener.name", configdef.TypeString, null, static),
	served("listener.security.protocol.map", configdef.TypeString, "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL", dynamic, nil,
		"Security protocol of each listener name, as NAME:PROTOCOL separated by commas."),
	served("listeners", configdef.TypeString, "PLAINTEXT://127.0.0.1:9092", dynamic, nil,
		"Addresses on which the broker accepts clients, as NAME://HOST:PORT separated by commas."),
	served("max.connection.creation.rate", configdef.TypeInt, "2147483647", dynamic, configdef.AtLeast(0),
		"Limit on new connections per second, across all listeners."),
	served("max.connections", configdef.TypeInt, "2147483647", dynamic, configdef.AtLeast(0),
		"Limit on open connections of a broker, across all listeners. Further clients wait. With the prefix of a listener, it limits that listener."),
	served("max.connections.per.ip", configdef.TypeInt, "2147483647", dynamic, configdef.AtLeast(0),
		"Limit on open connections from one IP address. Further ones are closed."),
	served(keyPerAddress, configdef.TypeString, "", dynamic, nil,
		"Exceptions to max.connections.per.ip, as HOST:COUNT separated by commas."),
	counted(ignored("num.io.threads", configdef.TypeInt, "8", dynamic)),
	counted(ignored("num.network.threads", configdef.TypeInt, "3", dynamic)),
	served("queued.max.request.bytes", configdef.TypeLong, "-1", static, nil,
		"Memory for Produce requests, across all connections. A value below 1 means 48 MiB, or a sixteenth of the memory if that is less. An eighth of the memory is the most."),
	ignored("queued.max.requests", configdef.TypeInt, "500", static),
	ignored("request.timeout.ms", configdef.TypeInt, "30000", static),
	ignored("socket.connection.setup.timeout.max.ms", configdef.TypeLong, "30000", static),
	ignored("socket.connection.setup.timeout.ms", configdef.TypeLong, "10000", static),
	ignored("socket.listen.backlog.size", configdef.TypeInt, "50", static),
	// The system's own receive buffer costs less CPU per GB produced than a fixed one.
	ignored("socket.receive.buffer.bytes", configdef.TypeInt, "102400", static),
	served("socket.request.max.bytes", configdef.TypeInt, "104857600", static, configdef.AtLeast(1),
		"Maximum size of a request. A larger one closes the connection."),
	// Fetches are fastest around 256 KiB. A smaller buffer wakes the sender more often, and above
	// 384 KiB the bytes in flight (the kernel doubles the number) outgrow a core's cache.
	served("socket.send.buffer.bytes", configdef.TypeInt, "262144", static, nil,
		"Socket send buffer of each connection. A value below 1 leaves it to the operating system, which suits distant clients."),
}
