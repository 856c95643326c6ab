// Package identity derives a broker's node id and ports from the name of its pod. It reads only the
// variables that it is given, and has no state.
//
// The pods of a StatefulSet are numbered: the broker in pod kaas-2 has the node id 2. Ports that
// differ from pod to pod are written as 19092+ordinal.
package identity
