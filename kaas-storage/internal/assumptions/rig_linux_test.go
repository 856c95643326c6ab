package assumptions

import (
	"crypto/rand"
	"debug/elf"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	// rigVariable names the folder of a rig whose machines c1 and c2 are up.
	rigVariable = "KAAS_NFS_RIG"
	// guestHome holds all that the tests put into a guest.
	guestHome    = "/tmp/assumptions"
	guestProgram = guestHome + "/test"
)

// A kind is a file system that two machines share: that of the rig's file server, or two FUSE
// mounts of one directory.
type kind string

const (
	nfsd3           kind = "nfsd3"
	nfsd4           kind = "nfsd4"
	ganesha         kind = "ganesha"
	ceph            kind = "ceph"
	fuse            kind = "fuse"
	fuseWriteBack   kind = "fuse-writeback"
	fuseNoFallocate kind = "fuse-writeback-without-fallocate"
)

var (
	nfs         = []kind{nfsd3, nfsd4, ganesha}
	fileServers = append(slices.Clone(nfs), ceph)
	everywhere  = append(slices.Clone(fileServers), fuse, fuseWriteBack)

	fuseFlags = map[kind]string{fuse: "", fuseWriteBack: "-writeback", fuseNoFallocate: "-writeback -fallocate=false"}

	installed = map[string]bool{} // by machine
	mounted   = map[kind]bool{}
)

func TestMain(m *testing.M) {
	if !onHost() {
		debug.SetGCPercent(-1) // a finalizer would close a file that a test leaves open
	}
	code := m.Run()
	for vm := range installed {
		script := fmt.Sprintf(`for point in $(grep -o '%[1]s/[^ ]*' /proc/mounts); do umount -l $point; done; rm -r %[1]s`, guestHome)
		if output, err := rigCommand("exec", "-t", "1m", vm, "--", "sh", "-c", script).CombinedOutput(); err != nil {
			fmt.Printf("clean %s: %v: %s", vm, err, output)
			code = 1
		}
	}
	os.Exit(code)
}

// shared is a new directory, and the machines that see it.
type shared struct {
	kind          kind
	first, second *machine
	// server is root, and sees the directory on the file server's own disk. CephFS has none.
	server *machine
}

func (s *shared) is(kinds ...kind) bool { return slices.Contains(kinds, s.kind) }

// run runs a test on each of the kinds that the rig has.
func run(t *testing.T, kinds []kind, test func(t *testing.T, s *shared)) {
	if onHost() && os.Getenv(rigVariable) == "" {
		t.Skipf("set %s to the folder of a rig whose virtual machines are up, or run `make nfs`", rigVariable)
	}
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool {
		_, isFUSE := fuseFlags[k]
		return !isFUSE && k != rigKind()
	})
	if len(kinds) == 0 {
		t.Skipf("it does not apply to %s", rigKind())
	}
	for _, k := range kinds {
		t.Run(string(k), func(t *testing.T) {
			test(t, newShared(t, k))
			if !onHost() {
				io.Copy(io.Discard, os.Stdin) // keep the files open during the other machines' steps
			}
		})
	}
}

var rigKind = sync.OnceValue(func() kind {
	read := exec.Command("cat", "/run/settings")
	if onHost() {
		read = rigCommand("exec", "-t", "1m", "c1", "--", "cat", "/run/settings")
	}
	switch settings := string(orPanic(read.Output())); {
	case strings.Contains(settings, "server=ceph"):
		return ceph
	case strings.Contains(settings, "server=ganesha"):
		return ganesha
	case strings.Contains(settings, "opts=vers=3"):
		return nfsd3
	default:
		return nfsd4
	}
})

func newShared(t *testing.T, k kind) *shared {
	name := "assumption-" + rand.Text()
	_, isFUSE := fuseFlags[k]
	place := func(role, vm, root string, user int) *machine {
		if isFUSE {
			vm, root = "c1", fuseRoot(k, role)
		}
		m := &machine{t: t, role: role, vm: vm, path: root + "/" + name, user: user}
		if !onHost() {
			m.path = os.Getenv(pathVariable)
		}
		return m
	}
	s := &shared{
		kind:   k,
		first:  place("first", "c1", "/data", brokerUser),
		second: place("second", "c2", "/data", brokerUser),
		server: place("server", "server", "/srv/data", rootUser),
	}
	if isFUSE && onHost() {
		mountFUSE(t, k)
	}
	t.Cleanup(func() { s.close(t) })
	return s
}

// close ends the machines' processes, and removes the directory.
func (s *shared) close(t *testing.T) {
	if !onHost() {
		return
	}
	s.server.stop()
	s.second.stop()
	s.first.stop()
	if _, isFUSE := fuseFlags[s.kind]; !isFUSE {
		rig(t, "exec", "-u", "-t", "5m", s.first.vm, "--", "rm", "-rf", s.first.path)
	}
}

func rigCommand(arguments ...string) *exec.Cmd {
	return exec.Command(filepath.Join(os.Getenv(rigVariable), "rig"), arguments...)
}

// rig runs a command of the rig, as a step of the host.
func rig(t *testing.T, arguments ...string) string {
	t.Helper()
	if !onHost() {
		return ""
	}
	output, err := rigCommand(arguments...).CombinedOutput()
	if err != nil {
		t.Fatalf("rig %s: %v\n%s", strings.Join(arguments, " "), err, output)
	}
	return strings.TrimSpace(string(output))
}

// shell runs a script as root in a guest, as a step of the host.
func shell(t *testing.T, vm, script string) string {
	t.Helper()
	return rig(t, "exec", "-t", "5m", vm, "--", "sh", "-ec", script)
}

// install copies this program into a guest.
func install(t *testing.T, vm string) {
	t.Helper()
	if installed[vm] {
		return
	}
	program := orPanic(os.Executable())
	binary := orPanic(elf.Open(program))
	defer binary.Close()
	if binary.Section(".interp") != nil {
		t.Fatal("the guests need a static test binary: set CGO_ENABLED=0")
	}
	shell(t, vm, "mkdir -p "+guestHome)
	installed[vm] = true
	rig(t, "put", vm, program, guestProgram)
}

func fuseRoot(k kind, role string) string { return fmt.Sprintf("%s/%s/%s", guestHome, k, role) }

// mountFUSE mounts a small tmpfs twice, until TestMain ends.
func mountFUSE(t *testing.T, k kind) {
	t.Helper()
	if mounted[k] {
		return
	}
	install(t, "c1")
	if len(mounted) == 0 {
		program := filepath.Join(t.TempDir(), "passthrough")
		build := exec.Command("go", "build", "-ldflags=-s", "-o", program, "./passthrough")
		build.Dir = filepath.Join(os.Getenv(rigVariable), "..", "filer")
		build.Env = append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
		if output, err := build.CombinedOutput(); err != nil {
			t.Fatalf("build passthrough: %v\n%s", err, output)
		}
		rig(t, "put", "c1", program, guestHome+"/passthrough")
	}
	shell(t, "c1", fmt.Sprintf(`grep -qw fuse /proc/filesystems || modprobe fuse
		mkdir -p %[1]s/%[2]s
		cd %[1]s/%[2]s
		mkdir server first second
		mount -t tmpfs -o size=64m,mode=777 tmpfs server
		mkfifo output
		setsid ../passthrough %[3]s $PWD/server $PWD/first $PWD/second >output 2>&1 </dev/null &
		head -n 1 output | grep -x mounted`, guestHome, k, fuseFlags[k]))
	mounted[k] = true
}
