package push

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

// refusalError is an error that a retry cannot cure. Its text says what to do.
type refusalError struct{ error }

func refusef(format string, args ...any) error { return refusalError{fmt.Errorf(format, args...)} }

// retryError is worth a retry, whatever it wraps.
type retryError struct{ error }

func retryf(format string, args ...any) error { return retryError{fmt.Errorf(format, args...)} }

// isTransient reports whether an error may pass by itself. That includes all network errors.
func isTransient(err error) bool {
	if err == nil || errors.As(err, new(refusalError)) {
		return false
	}
	code, isCode := errors.AsType[*kerr.Error](err)
	return !isCode || code.Retriable || errors.As(err, new(retryError))
}

const (
	adviceNewOffsets = "accept new offsets for the topic with --new-offsets"
	adviceAcceptGaps = "accept that with --accept-gaps"
	adviceFreshCopy  = "for a fresh copy, delete the topic on the target yourself, and repeat the command; " +
		"the deletion destroys all records that only the target has, so save those first"
)

func isDenied(err error) bool {
	return errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.GroupAuthorizationFailed) ||
		errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.TransactionalIDAuthorizationFailed)
}

// explain says on which cluster a request has failed, and names the ACL if it was denied.
func (c *cluster) explain(err error, acl string) error {
	switch {
	case err == nil:
		return nil
	case isDenied(err):
		return c.needs(acl)
	default:
		return fmt.Errorf("%s: %w", c.name, err)
	}
}

func (c *cluster) needs(acl string) error {
	return refusef("the user on %s needs %s", c.name, acl)
}
