package userfile

import (
	"errors"
	"strings"
	"unicode"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// Password returns the one line of a password file, decoded as by Text. Empty lines around it and
// blanks at its end are dropped: echo on Windows writes one. A blank at its start is refused, because
// it may or may not belong to the password. Errors never quote the file.
func Password(data []byte) (auth.Secret, error) {
	text, err := Text(data)
	if err != nil {
		return "", err
	}
	password := ""
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case strings.TrimSpace(line) == "":
		case password != "":
			return "", errors.New("it has a line break inside; want the password alone, on one line")
		default:
			password = strings.TrimRight(line, " \t")
		}
	}
	switch {
	case password == "":
		return "", errors.New("it is empty")
	case password != strings.TrimSpace(password):
		return "", errors.New("the password starts with a blank, or ends with a no-break space; remove it")
	case strings.ContainsFunc(password, func(char rune) bool { return char != '\t' && unicode.IsControl(char) || char == '\ufeff' }):
		return "", errors.New("the password has a control character; save it as UTF-8 text")
	}
	return auth.Secret(password), nil
}
