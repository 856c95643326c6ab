package formatlevel

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Limits of a groupList. Clients choose group ids, and one may have 32 KiB.
const (
	maxListedGroups = 10
	maxListedRunes  = 100
)

// groupList names some groups in a message.
type groupList struct {
	first []string // sorted and shortened ids
	count int
}

// listGroups takes sorted ids.
func listGroups(ids []string) groupList {
	list := groupList{count: len(ids)}
	for _, id := range ids[:min(len(ids), maxListedGroups)] {
		if short := fmt.Sprintf("%.*s", maxListedRunes, id); len(short) < len(id) {
			id = short + "…"
		}
		list.first = append(list.first, id)
	}
	return list
}

func (l *groupList) merge(other groupList) {
	l.first = append(l.first, other.first...)
	slices.Sort(l.first)
	l.first, l.count = l.first[:min(len(l.first), maxListedGroups)], l.count+other.count
}

func (l groupList) String() string {
	quoted := make([]string, len(l.first))
	for i, id := range l.first {
		quoted[i] = strconv.Quote(id)
	}
	text := strings.Join(quoted, ", ")
	if more := l.count - len(l.first); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
