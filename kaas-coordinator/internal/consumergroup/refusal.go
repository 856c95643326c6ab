package consumergroup

import "fmt"

// refusalError is a sentinel with the message that the client is shown.
type refusalError struct {
	kind    error
	message string
}

func (e *refusalError) Error() string { return e.message }

func (e *refusalError) Unwrap() error { return e.kind }

// Refuse returns an error that is kind, and whose text is only the message.
func Refuse(kind error, format string, args ...any) error {
	return &refusalError{kind: kind, message: fmt.Sprintf(format, args...)}
}
