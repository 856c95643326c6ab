package harness

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// DelegationsParameter is the file of a client's kernel that switches NFS directory delegations.
const DelegationsParameter = "/sys/module/nfsv4/parameters/directory_delegations"

const leasesSetting = "/proc/sys/fs/leases-enable"

// NeedDirectoryDelegations skips the test unless the rig's clients get them. With
// KAAS_NFS_REQUIRE_DELEGATIONS=1 it fails instead, so that a kernel that renames the parameter or
// changes its default does not switch these tests off unnoticed.
func (r *Rig) NeedDirectoryDelegations(t testing.TB) {
	t.Helper()
	r.Need(t, LinuxNFS4)
	// The server's kernel grants them if its own client could ask for them.
	readParameter := "modprobe nfsv4; cat " + DelegationsParameter + " 2>/dev/null || true"
	onServer := r.OnServer(t, readParameter+"; cat "+leasesSetting)
	onClient := r.Do(t, "exec", "c1", "--", "sh", "-c", readParameter)
	settings := strings.Join(strings.Fields(onServer+onClient), " ")
	if settings == "Y 1 Y" {
		return
	}
	if os.Getenv("KAAS_NFS_REQUIRE_DELEGATIONS") == "1" {
		t.Fatalf("the server's parameter, its fs.leases-enable and the client's parameter are %q, want Y 1 Y", settings)
	}
	t.Skip("needs directory delegations: Linux 6.19 or later on the server and the clients")
}

// RequireLease fails the test if a Linux server has ended the lease of a client, counted from 1.
// Whatever has happened since that machine was lost has then not waited for its lease.
func (r *Rig) RequireLease(t testing.TB, client int) {
	t.Helper()
	const script = `for info in $(grep -l 'address: "10.77.0.%d:' /proc/fs/nfsd/clients/*/info); do cat "$info"; done`
	info := r.OnServer(t, fmt.Sprintf(script, 10+client))
	if !strings.Contains(info, "status: confirmed") {
		t.Errorf("the lease of client %d has ended:\n%s", client, info)
	}
}

// WithholdDelegations keeps a Linux server from granting any, until grant is called or the test ends.
// The clients mount the export again, which returns those that they have.
func (r *Rig) WithholdDelegations(t testing.TB) (grant func()) {
	t.Helper()
	before := strings.TrimSpace(r.OnServer(t, "cat "+leasesSetting+"; echo 0 >"+leasesSetting))
	grant = func() { r.OnServer(t, "echo "+before+" >"+leasesSetting) }
	t.Cleanup(grant)
	r.OnAllClients(t, "umount /data; fileserver mount_data")
	return grant
}

// SwitchDelegationsOffOnClients sets their parameter to N, until switchOn is called or the test ends.
func (r *Rig) SwitchDelegationsOffOnClients(t testing.TB) (switchOn func()) {
	t.Helper()
	const set = "[ ! -e %[1]s ] || echo %[2]s >%[1]s"
	// Linux 7.3 can deadlock if it gets N while it holds a delegation.
	r.OnAllClients(t, "umount /data; "+fmt.Sprintf(set, DelegationsParameter, "N")+"; fileserver mount_data")
	switchOn = func() { r.OnAllClients(t, fmt.Sprintf(set, DelegationsParameter, "Y")) }
	t.Cleanup(switchOn)
	return switchOn
}

// OnAllClients runs a shell script as root.
func (r *Rig) OnAllClients(t testing.TB, script string) {
	t.Helper()
	for client := range r.Clients(t) {
		r.Do(t, "exec", fmt.Sprint("c", client+1), "--", "sh", "-ec", script)
	}
}
