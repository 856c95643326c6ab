package restic_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

func TestMessagesLackThePasswordOfTheURL(t *testing.T) {
	for _, c := range []struct{ location, stderr, want string }{
		{"rest:http://ada:hunter/2@host/", `parse "http://ada:hunter/2@host/": invalid port ":hunter" after host`, "percent-encode"},
		{"rest:http://ada:hunter%zz@host/", `parse "http://ada:hunter%zz@host/": invalid URL escape "%zz"`, "percent-encode"},
		{"rest:http://ada:hunter 2@host/", `parse "http://ada:hunter 2@host/": invalid userinfo`, "percent-encode"},
		{"rest:http://ada:a@host#hunter@host/", `Head "http://ada:***@host#hunter@host/config"`, "percent-encode"},
		{"rest:http://ada:hunter2@host:port/", `parse "http://ada:hunter2@host:port/": invalid port`, `ada:***@host:port/": invalid port`},
		{"rest:http:/ada:hunter2@host/", "no host in http:/ada:hunter2@host/", "no host in http:/ada:***@host/"},
		{"rest:ada:hunter2@host/", "unsupported ada:hunter2@host/", "unsupported ada:***@host/"},
		{"s3:https://key:hunter&2@host/b", `{"message":"no s3:https://key:hunter\u00262@host/b"}`, "key:***@host/b"},
		{"sftp:ada@host:/backups", "no sftp:ada@host:/backups", "no sftp:ada@host:/backups"},
		{"sftp://ada@host:22//backups", "no ada@host:22", "no ada@host:22"},
		{"/backups/a:b/c@d", "no /backups/a:b/c@d", "no /backups/a:b/c@d"},
	} {
		client := fake(1, "", c.stderr+"\n")
		client.Environ = []string{"RESTIC_ENV_RESTIC_REPOSITORY=" + c.location}
		exit, _ := errors.AsType[*restic.ExitError](client.Run(t.Context(), nil, "backup"))
		if got := fmt.Sprintf("%#v", exit); strings.Contains(got, "hunter") || !strings.Contains(exit.Error(), c.want) {
			t.Errorf("%s: got %s, want %q", c.location, got, c.want)
		}
	}
}
