// Package mutations shows that the tests of safety rules can fail. It has only tests.
//
// Each entry of a table breaks one rule in the real source files, through go test -overlay, and
// names the test that must then fail. Without TIER=soak it only checks that every entry still
// applies and that its test exists.
package mutations
