package dirlock

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
)

type mode string

const (
	shared    mode = "shared"
	exclusive mode = "exclusive"
	visiting  mode = "visiting" // it only checks its deployment, and has no file

	fencePrefix = "fenced."
)

// name is that of a holder's file.
type name struct {
	mode   mode
	holder string
	token  string
	count  uint64
}

func (n name) String() string { return fmt.Sprintf("%s.%s.%s.%d", n.mode, n.holder, n.token, n.count) }

func parseName(text string) (name, bool) {
	fields := strings.Split(text, ".")
	if len(fields) != 4 {
		return name{}, false
	}
	count, err := strconv.ParseUint(fields[3], 10, 64)
	n := name{mode(fields[0]), fields[1], fields[2], count}
	return n, err == nil && (n.mode == shared || n.mode == exclusive) && n.String() == text
}

// InDeployment returns the name of a holder that shares the lock only within its deployment, such
// as a Helm release. An empty deployment changes nothing.
func InDeployment(holder, deployment string) string {
	if deployment == "" {
		return holder
	}
	return holder + "@" + escape(deployment)
}

func escape(deployment string) string {
	return strings.ReplaceAll(url.QueryEscape(deployment), ".", "%2E")
}

// split is the inverse of InDeployment.
func (n name) split() (holder, deployment string) {
	holder, escaped, _ := strings.Cut(n.holder, "@")
	deployment, _ = url.QueryUnescape(escaped) // empty after an error
	return holder, deployment
}

func (n name) conflicts(other name) bool {
	if n.mode == visiting {
		return n.isForeign(other)
	}
	return n.token != other.token && (n.mode == exclusive || other.mode == exclusive || n.isForeign(other))
}

// isForeign reports whether the other holder belongs to another deployment. A broker outside of Kubernetes
// names none, but a deployment does not run two brokers with one node id.
func (n name) isForeign(other name) bool {
	holder, ours := n.split()
	otherHolder, theirs := other.split()
	return ours != "" && ours != theirs && (theirs != "" || holder == otherHolder)
}
