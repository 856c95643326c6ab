// Package userfile reads the files that operators give to a server or a client: settings,
// passwords, certificates and keys. Every read has a size limit, and a file reads the same with any
// line ends, and in UTF-8 or UTF-16.
//
// It is a utility for the other modules of kaas.
//
// This package is public only for the other modules of kaas.
package userfile
