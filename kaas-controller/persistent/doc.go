// Package persistent has immutable collections whose next version costs little if few entries change.
// The assignment and its followers use them, so that a change of one topic does not index all
// topics again.
//
// Every version stays valid, and is safe for concurrent use.
package persistent
