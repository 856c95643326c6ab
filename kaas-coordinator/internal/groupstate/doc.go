// Package groupstate holds what the state machines of consumer groups and streams groups share:
// tables that can undo an event, their records, the stored topics, deadlines and commit checks.
package groupstate
