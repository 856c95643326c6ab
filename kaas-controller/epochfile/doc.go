// Package epochfile names the files in which a cluster's controller stores its decisions:
//
//	<kind>.<controller epoch>.json
//
// The file with the highest epoch is current. Only the controller of that epoch writes it, so a
// replaced controller that has not noticed yet writes to a file that is no longer read. Epochs are
// never reused, and so neither are the names.
//
// A tool that copies or checks a cluster directory can use a [Kind] to find the current file.
package epochfile
