package mirror

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

var (
	errOtherCluster = errors.New("bootstrap.servers leads to another cluster than the mirror's source")
	errSuperseded   = errors.New("the mirror has changed")
)

// refuse returns the error for a change that cannot be made.
func refuse(format string, arguments ...any) error {
	return &adminapi.RefusalError{Code: kerr.InvalidConfig, Message: fmt.Sprintf(format, arguments...)}
}

func notFound(name string) error {
	return &adminapi.RefusalError{Code: kerr.ResourceNotFound, Message: fmt.Sprintf("there is no mirror %.255q; see kaas mirror list", name)}
}

// temporaryError is a refusal that may end by itself. A client gets the error at once, and a
// declaration is tried again.
type temporaryError struct{ error }

func (e temporaryError) Unwrap() error { return e.error }

// refuseForNow keeps only the text of its cause, so that an error code of the source does not pass
// for one of this cluster.
func refuseForNow(cause error) error { return temporaryError{refuse("%v", cause)} }

// some lists the first few of many names.
func some(names []string) string {
	const limit = 5
	if len(names) > limit {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
	}
	return strings.Join(names, ", ")
}
