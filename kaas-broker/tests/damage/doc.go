// Package damage is the damage matrix: it damages each kind of file and directory that a broker
// stores, in each way, after each kind of stop, and starts a broker on the result.
//
// A cell passes if clients see everything that was acknowledged, or if they get errors and the
// broker names the damaged file or its partition. Any other outcome must be on the list of
// undetectable losses, which is the one in docs/concepts/guarantees.md. A partition that is named as
// damaged must still be after a kill, and its repair must use no offset again.
//
// The kinds are found by walking the volumes, so a new kind of file fails the test until
// kinds_test.go has it. Brokers run in memory and in virtual time.
//
//	go test ./damage                  a sample that has each kind
//	TIER=nightly go test ./damage     every cell
//	KAAS_SEED=2 go test ./damage      another sample, other files of each kind, other positions
package damage
