package snapshot

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// checkRehearsal keeps a rehearsal away from the real groups, whose members and commits here would
// stop the import of their offsets.
func checkRehearsal(request adminapi.CloneTopic) error {
	switch r := request.Rehearsal; {
	case r == nil:
		return nil
	case r.Mirror == "" || request.Snapshot == "" || request.Import != nil:
		return adminapi.Refuse(kerr.InvalidRequest, "a rehearsal needs a mirror and a snapshot")
	case r.Prefix == "" || request.Target != r.Prefix+request.Source:
		return adminapi.Refuse(kerr.InvalidRequest, "the clone of a rehearsal has the name of its source, with a prefix")
	}
	return nil
}

// rowRequest is the request id that a clone stores.
func rowRequest(request adminapi.CloneTopic) string {
	if request.Rehearsal != nil {
		return request.Rehearsal.Request()
	}
	return request.Request
}
