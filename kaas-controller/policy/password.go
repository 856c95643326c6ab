package policy

import "github.com/kaas-rs/kaas/kaas-auth"

// DeclarePassword makes a credential the only one of the user that the object of this name
// declares. A revision is taken only once, so it never undoes what an administrator has set or
// deleted since. Nothing happens if the object declares no single user.
func (p *Policy) DeclarePassword(name string, c auth.Credential) {
	d := p.Declared[name]
	user := userOf(d.Principal).User
	if user == "" || d.PasswordRevision == c.Revision {
		return
	}
	if p.Users == nil {
		p.Users = make(map[string]Verifiers)
	}
	p.Users[user] = Verifiers{c.Mechanism: &c.Verifier}
	d.PasswordRevision = c.Revision
	p.Declared[name] = d
}

// UndeclarePassword removes the user's passwords, if the object of this name has given one.
func (p *Policy) UndeclarePassword(name string) {
	d := p.Declared[name]
	if d.PasswordRevision == "" {
		return
	}
	delete(p.Users, userOf(d.Principal).User)
	d.PasswordRevision = ""
	p.Declared[name] = d
}
