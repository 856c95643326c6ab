// Package manual makes the links to the manual that kaas prints.
package manual

import (
	"cmp"
	"errors"
	"os"
	"regexp"
	"strings"
)

// Variable holds the web address of the folder docs.
const Variable = "KAAS_MANUAL_URL"

// A release build sets this default with the linker's -X flag: see scripts/build-static.sh.
var stampedURL string

// Links reach unauthenticated readers and bug reports, so an address has no room for a secret.
var webAddress = regexp.MustCompile(`^https?://[\w.:\[\]-]+(/[\w.~%+-]*)*$`)

// Check returns an error if a value of Variable is unusable.
func Check(address string) error {
	if !webAddress.MatchString(address) {
		return errors.New("want an address such as https://HOST/PATH/docs, without credentials, a query or a fragment")
	}
	return nil
}

// Link turns the path of a page in a checkout, such as docs/runbook.md, into its web address. It
// returns the path if the manual has no address.
func Link(path string) string {
	address := cmp.Or(os.Getenv(Variable), stampedURL)
	if Check(address) != nil {
		return path
	}
	return strings.TrimRight(address, "/") + strings.TrimPrefix(path, "docs")
}
