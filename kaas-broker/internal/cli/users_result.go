package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/printable"
)

// usersResult is what `kaas users` prints. Its JSON is what programs read.
type usersResult struct {
	Users  []userResult `json:"users"`
	DryRun bool         `json:"dryRun,omitempty"`

	password auth.Secret // of a user who can now authenticate
	unruled  bool        // the brokers have no authorizer
	revoked  bool        // a password has stopped working
	notice   string      // about the connections that remain
	// unconfirmed says that the change is stored, and which brokers may not have it yet.
	unconfirmed error
}

type userResult struct {
	Name string `json:"name"` // with its type if that is not User
	// Password is a generated password, which cannot be retrieved later.
	Password   string   `json:"password,omitempty"`
	Mechanisms []string `json:"mechanisms,omitempty"`
	Rules      []string `json:"rules,omitempty"`
	// Connections counts those that remain open after a change, if all brokers have told.
	Connections *int `json:"connections,omitempty"`
}

// shortName is a principal as `kaas users` takes names.
func shortName(principal string) string { return strings.TrimPrefix(principal, userPrincipal) }

func (r *usersResult) show(f *usersFlags, out io.Writer) error {
	if f.output == formatProperties || len(r.Users) == 1 && r.Users[0].Password != "" {
		if err := makePrivate(out); err != nil { // the password is set already, so it is printed anyway
			f.cluster.Notice("warning: others can read the file that gets the password: " + err.Error())
		}
	}
	switch {
	case f.output == formatJSON:
		if r.Users == nil {
			r.Users = []userResult{}
		}
		return printJSON(out, r)
	case f.output == formatProperties:
		text, err := f.cluster.ForUser(context.Background(), f.user, string(r.password))
		if err == nil {
			_, err = io.WriteString(out, text)
		}
		return err
	case f.verb == verbList:
		return r.table(out)
	default:
		_, err := io.WriteString(out, r.sentence(f))
		return err
	}
}

func (r *usersResult) sentence(f *usersFlags) string {
	user, name := r.Users[0], printable.Text(f.user)
	text := name + " can now authenticate\n"
	switch {
	case f.dryRun:
		action := map[string]string{verbAdd: "be created", verbPassword: "get a new password", verbRemove: "be removed"}
		text = name + " would " + action[f.verb] + " (dry run)\n"
	case f.verb == verbRemove:
		text = name + " is removed"
		if len(user.Rules) > 0 {
			text += ", and so are its ACLs:"
		}
		text += "\n"
	case user.Password != "":
		text = fmt.Sprintf("%s can now authenticate, with this password, which is shown only once:\n%s\n", name, user.Password)
	}
	return text + lines("  ", user.Rules)
}

func lines(indent string, texts []string) string {
	var all strings.Builder
	for _, text := range texts {
		all.WriteString(indent + printable.Text(text) + "\n")
	}
	return all.String()
}

func (r *usersResult) table(out io.Writer) error {
	var text strings.Builder
	for _, user := range r.Users {
		credential := "no password"
		if len(user.Mechanisms) > 0 {
			credential = strings.Join(user.Mechanisms, ", ")
		}
		text.WriteString(printable.Text(user.Name) + "  " + credential + "\n" + lines("  ", user.Rules))
	}
	if len(r.Users) == 0 {
		text.WriteString("there are no users; kaas users add NAME makes one\n")
	}
	if r.unruled {
		text.WriteString("ACLs are not enforced: the brokers have no authorizer\n")
	}
	_, err := io.WriteString(out, text.String())
	return err
}
