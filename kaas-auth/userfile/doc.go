// Package userfile reads the files that operators give to a server or a client: settings,
// passwords, certificates and keys. Every read has a size limit, and a file reads the same with any
// line ends, and in UTF-8 or UTF-16.
//
// [Read] reads a file. [Text], [Password], [Certificates] and [KeyPair] parse its bytes.
package userfile
