// Package endpoints distinguishes a broker that is temporarily down from one that was removed. Both
// are fenced in the assignment; only the pod of the second one is missing among the EndpointSlices
// of the brokers' headless Service, for a minute at least. It is then removed from the assignment,
// so that clients do not see it for ever.
//
// Who was removed and comes back, because its pod found no node for long, joins like a new broker.
//
// [MarkUnready] takes a fenced broker out of the bootstrap Services. Like [Run], it asks the API
// server only while there is a fenced broker.
//
// [Successors] tells a stopping broker whether to serve until another pod is ready.
package endpoints
