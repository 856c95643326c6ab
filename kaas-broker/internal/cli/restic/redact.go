package restic

import (
	"net/url"
	"regexp"
	"strings"
)

var (
	// schemes precede the user in a repository's location. They may be misspelled or incomplete.
	schemes = regexp.MustCompile(`^((\w+:)?\w+:/+|(rest|s3|sftp):)`)
	// credentials finds the password after them, even if it has a slash or an at sign.
	credentials = regexp.MustCompile(`(?s)^[^:]*:(.+)@`)
)

const withheld = "its message is withheld, because it could show the password in the repository's URL; " +
	"check the URL, and percent-encode the special characters of the password"

// redact removes the password of the repository's URL from a message of restic. If the password is not
// percent-encoded, restic quotes arbitrary parts of it as a port, host or path, so no message is safe.
func (c Client) redact(message string) string {
	location := c.location()
	match := credentials.FindStringSubmatch(schemes.ReplaceAllString(location, ""))
	isPath := strings.HasPrefix(location, "/") || strings.HasPrefix(location, "local:")
	if match == nil || isPath || message == "" {
		return message
	}
	password := match[1]
	parsed, err := url.Parse("//user:" + password + "@host")
	if err != nil || strings.ContainsAny(password, "/?#") {
		return withheld
	}
	// Go encodes the password again when it prints a URL.
	encoded := strings.TrimPrefix(parsed.User.String(), "user:")
	inJSON := strings.ReplaceAll(password, "&", `\u0026`)
	for _, form := range []string{password, encoded, inJSON} {
		message = strings.ReplaceAll(message, ":"+form+"@", ":***@")
	}
	return message
}
