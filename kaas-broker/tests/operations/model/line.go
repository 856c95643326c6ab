package model

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// The actors of a script, besides the users that ACLs restrict.
const (
	Admin       = "admin"   // a super user
	Source      = "source"  // the administrator of a mirror's source
	Offline     = "offline" // an operator who stops the brokers for the command
	Environment = "env"
)

// Line is one step of a script:
//
//	ACTOR: VERB ARGUMENT... --FLAG[=VALUE]... [! FAULT...]
//
// Single quotes group words, and x{249} stands for 249 times x.
type Line struct {
	Actor string
	Verb  string // such as "produce" or "kaas topics create"
	Args  []string
	Flags []string // each as NAME or NAME=VALUE
	Fault []string
}

var (
	word       = regexp.MustCompile(`(?:'[^']*'|[^\s'])+`)
	repetition = regexp.MustCompile(`.\{\d+\}`)
)

// Expand replaces each repetition in a text.
func Expand(text string) string {
	return repetition.ReplaceAllStringFunc(text, func(match string) string {
		return strings.Repeat(match[:1], number(match[2:len(match)-1]))
	})
}

// Parse reads a line, whose verb must have a rule.
func Parse(text string) (l Line, _ error) {
	actor, rest, _ := strings.Cut(text, ": ")
	rest, fault, _ := strings.Cut(rest, " ! ")
	l.Actor, l.Fault = actor, strings.Fields(fault)
	words := word.FindAllString(rest, -1)
	for n := min(len(words), 3); n > 0 && l.Verb == ""; n-- {
		if verb := strings.Join(words[:n], " "); ruleOf(verb) != nil {
			l.Verb, words = verb, words[n:]
		}
	}
	if l.Verb == "" {
		return l, fmt.Errorf("the model has no rule for %q", text)
	}
	for _, w := range words {
		if flag, is := strings.CutPrefix(Expand(strings.ReplaceAll(w, "'", "")), "--"); is {
			l.Flags = append(l.Flags, flag)
		} else {
			l.Args = append(l.Args, flag)
		}
	}
	return l, nil
}

// Values returns the value of each use of a flag.
func (l Line) Values(name string) (values []string) {
	for _, flag := range l.Flags {
		if key, value, _ := strings.Cut(flag, "="); key == name {
			values = append(values, value)
		}
	}
	return values
}

// Has reports whether the line has a flag.
func (l Line) Has(name string) bool { return len(l.Values(name)) > 0 }

// Value is that of a flag that is given at most once.
func (l Line) Value(name string) string { return strings.Join(l.Values(name), "") }

// Number reads the argument at an index.
func (l Line) Number(index int) int { return number(l.Args[index]) }

// Duration reads a time such as 30s or 8d.
func Duration(text string) time.Duration {
	if days, is := strings.CutSuffix(text, "d"); is {
		return time.Duration(number(days)) * 24 * time.Hour
	}
	d, _ := time.ParseDuration(text) // scripts are generated
	return d
}

func number(text string) int {
	n, _ := strconv.Atoi(text) // scripts are generated
	return n
}
