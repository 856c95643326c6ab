package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// ACL is a rule for all hosts. A star at the end of Name makes it a prefix.
type ACL struct {
	User                  string
	Deny                  bool
	Operation, Type, Name string
}

// Users are the actors that ACLs restrict.
var Users = []string{"ada", "bob"}

var accessRules = map[string]rule{
	"kaas acls create":    func(s *step) error { return s.changeACLs(true) },
	"kaas acls delete":    func(s *step) error { return s.changeACLs(false) },
	"kaas acls list":      changesNothing,
	"kaas users add":      (*step).addUser,
	"kaas users password": (*step).setPassword,
	"kaas users remove":   (*step).removeUser,
	"kaas users list":     func(s *step) error { s.prints(sorted(s.Passwords)...); return nil },
	"authenticate":        func(s *step) error { return refuseIf(s.Passwords[s.Args[0]] != s.Args[1], "the password is wrong") },
	"kaas quotas set":     func(s *step) error { return s.changeQuotas(s.Args, nil) },
	"kaas quotas delete":  func(s *step) error { return s.changeQuotas(nil, s.Args) },
	"kaas quotas list":    changesNothing,
}

func (a ACL) covers(kind, name string) bool {
	prefix, isPrefix := strings.CutSuffix(a.Name, "*")
	return a.Type == kind && (a.Name == name || isPrefix && strings.HasPrefix(name, prefix))
}

func (c *Cluster) allows(user, operation, kind, name string) (allowed bool) {
	if !c.Authorizer {
		return true
	}
	for a := range c.ACLs {
		matches := a.Operation == operation || a.Operation == "all"
		implies := operation == "describe" && slices.Contains([]string{"read", "write", "delete", "alter"}, a.Operation)
		switch {
		case a.User != user || !a.covers(kind, name):
		case a.Deny && matches:
			return false
		case !a.Deny:
			allowed = allowed || matches || implies
		}
	}
	return allowed
}

func (s *step) needs(kind, name string, operations ...string) error {
	for _, operation := range operations {
		if slices.Contains(Users, s.Actor) && !s.allows(s.Actor, operation, kind, name) {
			return fmt.Errorf("%s lacks %s on the %s %.40s", s.Actor, operation, kind, name)
		}
	}
	return nil
}

// namedACLs reads flags of the form --allow='OPERATION,... TYPE NAME'.
func (s *step) namedACLs() (acls []ACL) {
	for _, flag := range []string{"allow", "deny"} {
		for _, text := range s.Values(flag) {
			words := append(strings.Fields(text), "")
			for operation := range strings.SplitSeq(words[0], ",") {
				acls = append(acls, ACL{s.Args[0], flag == "deny", operation, words[1], words[2]})
			}
		}
	}
	return acls
}

func (s *step) changeACLs(create bool) error {
	named, count := s.namedACLs(), len(s.ACLs)
	maps.DeleteFunc(s.ACLs, func(a ACL, _ bool) bool {
		return !create && (slices.Contains(named, a) || s.Has("all") && a.User == s.Args[0])
	})
	if !create {
		return noEffectIf(len(s.ACLs) == count)
	}
	for _, a := range named {
		s.ACLs[a] = true
		s.touch(slices.DeleteFunc(s.stored(), func(t *Topic) bool { return !a.covers("topic", t.Name) })...)
	}
	return nil
}

// Password is the one that a line of kaas users reads from its standard input.
func (l Line) Password() string { return l.Value("password-file") }

func (s *step) addUser() error {
	err := refuseIf(s.Passwords[s.Args[0]] != "", "the user exists")
	s.Passwords[s.Args[0]] = s.Password()
	return cmp.Or(err, s.changeACLs(true))
}

func (s *step) setPassword() error {
	err := refuseIf(s.Passwords[s.Args[0]] == "", "there is no such user")
	s.Passwords[s.Args[0]] = s.Password()
	return err
}

func (s *step) removeUser() error {
	err := refuseIf(s.Passwords[s.Args[0]] == "", "there is no such user")
	delete(s.Passwords, s.Args[0])
	maps.DeleteFunc(s.ACLs, func(a ACL, _ bool) bool { return a.User == s.Args[0] && !a.Deny })
	return err
}

func (s *step) changeQuotas(pairs, removed []string) error {
	owner := "user " + s.Value("user")
	err := noEffectIf(len(removed) > 0 && s.Settings[owner][removed[0]] == "")
	s.Settings[owner] = edited(s.Settings[owner], pairs, removed)
	return err
}
