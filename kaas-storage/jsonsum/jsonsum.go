// Package jsonsum protects a stored JSON object against damage that still parses, such as a wrong
// digit. The checksum is the object's last field:
//
//	{"version":1,"slots":16,"crc32c":"0a1b2c3d"}
//
// The field is optional. Releases without it ignore the field, and drop it when they rewrite a
// file.
//
// Call [Add] on an encoded object before storing it, and [Check] before decoding it.
package jsonsum

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
)

// ErrMismatch means that an object has changed since Add. An object that is edited by hand needs
// its checksum field removed.
var ErrMismatch = errors.New("the content does not match its field crc32c")

const (
	field      = `,"crc32c":"`
	whitespace = " \t\r\n"
)

// Add returns the object with a checksum of all bytes before the new field. object is what
// encoding/json writes for a struct with at least one field, with or without a final newline.
func Add(object []byte) []byte {
	end := max(bytes.LastIndexByte(object, '}'), 0)
	return append(append(object[:end:end], trailer(object[:end])...), object[end:]...)
}

// Close is Add without a copy, for a large object that still lacks its closing brace. It appends the
// checksum and the brace.
func Close(unclosed []byte) []byte { return append(append(unclosed, trailer(unclosed)...), '}') }

// Check returns ErrMismatch if the object ends with a checksum that is wrong, and otherwise nil.
// The caller must also decode the object: a file that is cut short has no checksum.
func Check(object []byte) error {
	rest := bytes.TrimSuffix(bytes.TrimRight(object, whitespace), []byte("}"))
	start := len(rest) - len(trailer(nil))
	if start < 0 || !bytes.HasPrefix(rest[start:], []byte(field)) {
		return nil
	}
	if !bytes.Equal(rest[start:], trailer(rest[:start])) {
		return ErrMismatch
	}
	return nil
}

func trailer(content []byte) []byte {
	return fmt.Appendf(nil, `%s%08x"`, field, crc32.Checksum(content, crc32.MakeTable(crc32.Castagnoli)))
}
