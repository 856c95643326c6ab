// Package closefirst makes the sockets of a killed process close before its files.
//
// Linux releases the files of a dead process one at a time, from the highest descriptor down, and
// on NFSv4 each release waits for the server. Clients and other brokers would notice the death only
// after all those round trips. A socket with a duplicate descriptor above all files goes first.
//
// Linux does not promise that order, and no safety rule depends on it.
package closefirst
