// Package protocol serves Kafka's wire protocol over TCP: it owns listeners, connections, request
// dispatch and the order of responses. It knows nothing of topics, partitions or storage: each
// Kafka API is an [API] in [Config], whose responses are sent unchanged.
//
// # Life cycle
//
// [New] validates, [Server.Listen] binds every listener, [Server.Serve] accepts until its context
// ends or [Server.Shutdown] (drain) or [Server.Close] (at once) is called, and returns when the
// last connection's goroutines have ended.
//
// # Concurrency
//
// Each connection has one reader goroutine, which runs [API].Start, and one writer goroutine, which
// runs what Start returned, in request order. Nothing else runs handlers. DESIGN.md walks a request
// through the files.
//
// # Memory
//
// The server bounds the memory of requests and responses by itself, so a simple handler can ignore
// [Request.Charge], [Request.Refund], [Request.Forget], [Reply].Recycle and [Reply].AwaitRecycle. They
// are for handlers that build large responses, wait for other clients, or keep bytes of a request.
package protocol
