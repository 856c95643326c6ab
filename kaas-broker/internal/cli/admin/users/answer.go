package users

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

// errNoAuthorizer says what SECURITY_DISABLED means for ACLs.
var errNoAuthorizer = fmt.Errorf("the brokers have no authorizer, so ACLs are not enforced: "+
	"set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer and super.users=User:NAME on each of them first: %w", kerr.SecurityDisabled)

// errNoAdministrator says who may read and change users, passwords, ACLs and quotas.
var errNoAdministrator = fmt.Errorf("only administrators may do this: authenticate as a super user or as a user with Alter on the cluster, "+
	"or with --data-dir where the data of kaas is: %w", kerr.ClusterAuthorizationFailed)

// Unruled reports whether an error means that the brokers have no authorizer.
func Unruled(err error) bool { return errors.Is(err, kerr.SecurityDisabled) }

// errUnanswered: the response lacks a row of the request.
var errUnanswered = errors.New("it is missing from the broker's response")

// refusal is the error of an answer or of one row of it, nil for none.
func refusal(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	switch {
	case err == nil:
		return nil
	case code == kerr.SecurityDisabled.Code:
		return errNoAuthorizer
	case code == kerr.ClusterAuthorizationFailed.Code:
		return errNoAdministrator
	case message == nil || *message == "":
		return err
	default:
		return fmt.Errorf("%s (%w)", *message, err)
	}
}
