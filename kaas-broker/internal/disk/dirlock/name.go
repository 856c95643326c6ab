package dirlock

import (
	"fmt"
	"strconv"
	"strings"
)

type mode string

const (
	shared    mode = "shared"
	exclusive mode = "exclusive"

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

func (n name) conflicts(other name) bool {
	return n.token != other.token && (n.mode == exclusive || other.mode == exclusive)
}
