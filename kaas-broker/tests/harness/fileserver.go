package harness

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// FileServer is the server of a rig, with the protocol that its clients use.
type FileServer string

// The file servers of rigs/nfs-rig.
const (
	LinuxNFS4 FileServer = "Linux NFSv4"
	LinuxNFS3 FileServer = "Linux NFSv3"
	Ganesha   FileServer = "NFS-Ganesha"
	CephFS    FileServer = "CephFS"
)

// Server returns the file server that the rig was started with.
func (r *Rig) Server(t testing.TB) FileServer {
	t.Helper()
	switch info := r.Do(t, "info"); {
	case strings.Contains(info, "server: ceph"):
		return CephFS
	case strings.Contains(info, "server: ganesha"):
		return Ganesha
	case strings.Contains(info, "vers=3"):
		return LinuxNFS3
	}
	return LinuxNFS4
}

// Need skips the test unless the rig runs one of these servers.
func (r *Rig) Need(t testing.TB, servers ...FileServer) {
	t.Helper()
	if server := r.Server(t); !slices.Contains(servers, server) {
		t.Skipf("needs one of %q, and the rig runs %s", servers, server)
	}
}

// Clients returns the number of machines that can run a broker.
func (r *Rig) Clients(t testing.TB) int {
	t.Helper()
	return len(servicePorts.FindAllString(r.Do(t, "info"), -1))
}

// OnServer runs a shell script in the file server's machine, and returns its output.
func (r *Rig) OnServer(t testing.TB, script string) string {
	t.Helper()
	return r.Do(t, "exec", "server", "--", "sh", "-ec", script)
}

// OnClient runs a shell script in the client machine with this number, and returns its output. It
// runs as the brokers' user, because the export may squash root.
func (r *Rig) OnClient(t testing.TB, client int, script string) string {
	t.Helper()
	return r.Do(t, "exec", "-u", "c"+strconv.Itoa(client), "--", "sh", "-ec", script)
}

var leaseSeconds = regexp.MustCompile(`NFS lease (\d+) s`)

// Lease returns how long the NFS server keeps the state of a silent client.
func (r *Rig) Lease(t testing.TB) time.Duration {
	t.Helper()
	seconds, err := strconv.Atoi(leaseSeconds.FindStringSubmatch(r.Do(t, "info"))[1])
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(seconds) * time.Second
}

// OutlastLease returns when the lease of the broker's virtual machine has ended, if that machine
// has just been frozen or cut off.
func (b *Broker) OutlastLease(t testing.TB) {
	t.Helper()
	const margin = 5 * time.Second
	time.Sleep(b.machine(t).rig.Lease(t) + margin)
}

// Evicted reports whether CephFS refuses the mount of the broker's virtual machine.
func (b *Broker) Evicted(t testing.TB) bool {
	t.Helper()
	m := b.machine(t)
	if m.rig.Server(t) != CephFS {
		return false
	}
	_, err := m.rig.try("exec", m.name, "--", "mkdir", newFolder())
	return err != nil
}

// StuckInGrace reports whether NFS-Ganesha lets no program of the broker's virtual machine create a
// file. Linux can omit RECLAIM_COMPLETE after its lease has expired: see docs/operate/nfs.md.
func (b *Broker) StuckInGrace(t testing.TB) bool {
	t.Helper()
	m := b.machine(t)
	if m.rig.Server(t) != Ganesha {
		return false
	}
	_, err := m.rig.try("exec", m.name, "--", "timeout", "60", "touch", newFolder())
	return err != nil
}

// Remount replaces the mount of a stopped broker's virtual machine. It reboots the machine, because
// unmounting an evicted CephFS mount can crash Linux 6.12.
func (b *Broker) Remount(t testing.TB) {
	t.Helper()
	m := b.machine(t)
	m.rig.Do(t, "crash", m.name)
	m.rig.Do(t, "boot", m.name)
	m.rig.installKaas(t, m.name)
}
