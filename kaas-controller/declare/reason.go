package declare

import "strings"

// ReasonError is one of this package's sentinel errors with its reason. It matches both.
type ReasonError struct {
	Sentinel error
	Reason   error
}

func (e *ReasonError) Error() string { return e.Sentinel.Error() + ": " + e.Reason.Error() }

func (e *ReasonError) Unwrap() []error { return []error{e.Sentinel, e.Reason} }

// Refuse returns an ErrRefused with its reason.
func Refuse(reason error) error { return &ReasonError{Sentinel: ErrRefused, Reason: reason} }

// ReasonOf is the text of err without its leading sentinels, for the author of a declaration.
func ReasonOf(err error) string {
	if e, is := err.(*ReasonError); is { //nolint:errorlint // the text of another wrapper must stay
		return ReasonOf(e.Reason)
	}
	// A caller may have joined the error with others, or appended to it.
	return strings.TrimPrefix(err.Error(), ErrRefused.Error()+": ")
}
