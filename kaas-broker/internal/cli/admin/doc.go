// Package admin makes the requests behind the administrative commands of kaas, and returns results
// whose JSON is the commands' machine-readable output.
//
// It uses kadm, except where kadm would turn the error of one entry into that of the whole request,
// or lacks a field. An error of one topic, group or broker is in the Error of its entry; a returned
// error means that there is no result.
package admin
