package live

import (
	"regexp"
	"strings"
)

// logs waits until kubectl can print logs. It cannot while a container is starting.
func (n *namespace) logs(arguments ...string) (out string) {
	n.t.Helper()
	n.eventually("the logs can be read", func() bool {
		var err error
		out, err = n.tryKubectl(append([]string{"logs"}, arguments...)...)
		return err == nil
	})
	return out
}

// deniedCall matches the API server's denial by RBAC, also where a log has escaped its quotes.
var deniedCall = regexp.MustCompile(`(?:(\S+) )?is forbidden: User [\\"]+([^\\"]+)[\\"]+ cannot (\w+) resource [\\"]+([^\\"]+)[\\"]+ in API group [\\"]+([\w.]*)`)

// checkPermissions fails the test if logs show a call that the chart's Roles forbid. A new Role
// reaches the API server's authorizer a moment late, so a denial counts only if it still holds.
func (n *namespace) checkPermissions(logs string) {
	n.t.Helper()
	for line := range strings.Lines(logs) {
		if !strings.Contains(line, "forbidden") {
			continue
		}
		if call := deniedCall.FindStringSubmatch(line); call != nil {
			resource, subresource, _ := strings.Cut(call[4], "/")
			resource = strings.TrimSuffix(resource+"."+call[5], ".")
			if name := call[1]; strings.HasSuffix(name, `"`) {
				resource += "/" + strings.Trim(name, `\"`)
			}
			if _, err := n.tryKubectl("auth", "can-i", call[3], resource, "--subresource="+subresource, "--as", call[2]); err == nil {
				continue
			}
		}
		n.t.Errorf("a permission is missing: %s", line)
	}
}
