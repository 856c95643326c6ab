package harness

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
)

// RigVariable names the folder of a rig of virtual machines that is up: a file server and clients
// that have its NFS export mounted at /data. Its program rig runs commands in them, freezes them,
// cuts their network and turns them off.
const RigVariable = "KAAS_NFS_RIG"

// ScaleTimeout lengthens a timeout on a rig, whose machines are emulated.
func ScaleTimeout(usual time.Duration) time.Duration {
	if os.Getenv(RigVariable) == "" {
		return usual
	}
	return 6 * usual
}

// rigTimeout is how long one command of the rig may take, a machine's start included.
const rigTimeout = 10 * time.Minute

// Rig is a file server and machines with one broker each.
type Rig struct {
	dir    string
	binary string // kaas
}

// machine runs kaas in a virtual machine, as a user without privileges. A local command forwards
// its output, and exits when it does.
type machine struct {
	*kaas
	rig   *Rig
	name  string // c1 and up
	isOff bool
}

// FindRig is the rig that is up. Without one the test is skipped.
func FindRig(t testing.TB) *Rig {
	t.Helper()
	NeedKaas(t)
	dir := os.Getenv(RigVariable)
	if dir == "" {
		t.Skipf("set %s to the folder of a rig whose virtual machines are up, or run `make nfs`", RigVariable)
	}
	return &Rig{dir: dir, binary: staticBinary(t)}
}

// StartCluster runs a broker in each of the first machines until the test ends, on one directory of
// the file server.
func (r *Rig) StartCluster(t testing.TB, brokers int, options Options) *Cluster {
	t.Helper()
	options.Dir = newFolder()
	c := &Cluster{}
	for id := 1; id <= brokers; id++ {
		member := options
		// Brokers reach each other on the file server's network, so a broker that is cut from the
		// file server is cut from its peers too. Clients use another network.
		member.Flags = append([]string{"--node-id", strconv.Itoa(id), "--peer-listener", fmt.Sprintf("10.77.0.%d:9094", 10+id)}, options.Flags...)
		c.Brokers = append(c.Brokers, r.run(t, id, member))
	}
	c.Settle(t)
	return c
}

// Start runs a broker that is alone on its directory, in the first machine.
func (r *Rig) Start(t testing.TB, options Options) *Broker {
	t.Helper()
	options.Dir = newFolder()
	return r.run(t, 1, options)
}

// newFolder is a directory of the file server as its clients see it.
func newFolder() string { return "/data/kaas-" + strconv.FormatInt(time.Now().UnixNano(), 36) }

// AddExport has the file server export a second directory, and so many clients mount it at the
// returned path. A bind mount makes it a file system of its own for them.
func (r *Rig) AddExport(t testing.TB, name string, clients int) string {
	t.Helper()
	r.Do(t, "exec", "server", "--", "sh", "-c", fmt.Sprintf(
		"mkdir -p /srv/%[1]s /srv/data/%[1]s && chmod 777 /srv/%[1]s && mount --bind /srv/%[1]s /srv/data/%[1]s", name))
	r.export(t, name)
	for client := range clients {
		r.mount(t, client+1, name)
	}
	return "/" + name
}

// Withdraw removes an export of AddExport: file calls of its clients fail.
func (r *Rig) Withdraw(t testing.TB, name string) {
	t.Helper()
	r.Do(t, "exec", "server", "--", "exportfs", "-u", exportOf(name))
}

// Restore ends Withdraw. The clients' mounts may be stale for good, so they are made anew, as an
// administrator would.
func (r *Rig) Restore(t testing.TB, name string, clients int) {
	t.Helper()
	r.export(t, name)
	for client := range clients {
		r.Do(t, "exec", fmt.Sprintf("c%d", client+1), "--", "umount", "-l", "/"+name)
		r.mount(t, client+1, name)
	}
}

func (r *Rig) export(t testing.TB, name string) {
	t.Helper()
	r.Do(t, "exec", "server", "--", "exportfs", "-o", "rw,sync,no_root_squash,no_subtree_check,nohide,fsid=2", exportOf(name))
}

// mount uses the options of the client's first mount, which are on its kernel's command line.
func (r *Rig) mount(t testing.TB, client int, name string) {
	t.Helper()
	r.Do(t, "exec", fmt.Sprintf("c%d", client), "--", "sh", "-c", fmt.Sprintf(
		"mkdir -p /%[1]s && options=$(sed 's/.*rig[.]opts=//; s/ .*//' /proc/cmdline) && agent nfsmount 10.77.0.1:/%[1]s /%[1]s $options,clientaddr=10.77.0.%[2]d", name, 10+client))
}

func exportOf(name string) string { return "10.77.0.0/24:/srv/data/" + name }

func (r *Rig) run(t testing.TB, client int, options Options) *Broker {
	t.Helper()
	port := r.port(t, client)
	b := &Broker{address: fmt.Sprintf("127.0.0.1:%d", port), options: options}
	m := &machine{rig: r, name: fmt.Sprintf("c%d", client)}
	m.kaas = &kaas{binary: r.binary, address: b.address, health: fmt.Sprintf("127.0.0.1:%d", port+1), options: options, logFile: filepath.Join(t.TempDir(), "kaas.log")}
	m.options.Flags = append([]string{
		"--data-dir", options.Dir, "--health-addr", fmt.Sprintf("0.0.0.0:%d", port+1),
		"--listeners", fmt.Sprintf("PLAINTEXT://0.0.0.0:%d", port), "--advertised-listeners", "PLAINTEXT://" + b.address,
	}, options.Flags...)
	// The default reserve takes an emulated machine long to write.
	m.options.Overrides = map[string]string{"kaas.storage.reserve.bytes": "1048576"}
	maps.Copy(m.options.Overrides, options.Overrides)
	b.process = m
	t.Cleanup(func() { b.cleanup(t) })
	m.rig.installKaas(t, m.name)
	b.Resume(t)
	return b
}

// staticBinary returns a statically linked kaas. KAAS_BIN can name one.
func staticBinary(t testing.TB) string {
	t.Helper()
	if binary := os.Getenv("KAAS_BIN"); binary != "" {
		return binary
	}
	binary := filepath.Join(t.TempDir(), "kaas")
	build := exec.Command("go", "build", "-o", binary, "./"+programDir) //nolint:noctx // the go command ends by itself
	build.Dir = Root(t)
	build.Env = append(os.Environ(), "GOWORK=auto", "CGO_ENABLED=0")
	if text, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build kaas: %v\n%s", err, text)
	}
	return binary
}

// Install copies a program of this machine into /bin of a virtual one, with its shared libraries.
func (r *Rig) Install(t testing.TB, machine, name, program string) {
	t.Helper()
	r.Do(t, "put", machine, program, "/bin/"+name)
	for _, word := range strings.Fields(Command{Program: "ldd", Arguments: []string{program}}.Try(t).Output) {
		if filepath.IsAbs(word) {
			r.Do(t, "exec", machine, "--", "mkdir", "-p", filepath.Dir(word))
			r.Do(t, "put", machine, word, word)
		}
	}
}

// Do runs a command of the rig.
func (r *Rig) Do(t testing.TB, arguments ...string) string {
	t.Helper()
	text, err := r.try(arguments...)
	if err != nil {
		t.Fatalf("rig %s: %v\n%s", strings.Join(arguments, " "), err, text)
	}
	return text
}

func (r *Rig) try(arguments ...string) (string, error) {
	command := r.command(arguments...)
	timer := time.AfterFunc(rigTimeout, func() { _ = command.Process.Kill() })
	defer timer.Stop()
	text, err := command.CombinedOutput()
	return string(text), err
}

func (r *Rig) command(arguments ...string) *exec.Cmd {
	command := exec.Command(filepath.Join(r.dir, "rig"), arguments...) //nolint:noctx // cleanup functions need it after the test's context has ended
	command.Dir = r.dir
	return command
}

var servicePorts = regexp.MustCompile(`(?m)^client(\d+) .* services 127\.0\.0\.1:(\d+)-`)

// port returns the first port that has the same number in a client machine and on the host.
func (r *Rig) port(t testing.TB, client int) int {
	t.Helper()
	for _, match := range servicePorts.FindAllStringSubmatch(r.Do(t, "info"), -1) {
		if match[1] == strconv.Itoa(client) {
			port, _ := strconv.Atoi(match[2])
			return port
		}
	}
	t.Fatalf("the rig has no client %d", client)
	return 0
}

// InstallKaas copies kaas into /bin of the client machine with this number.
func (r *Rig) InstallKaas(t testing.TB, client int) {
	t.Helper()
	r.installKaas(t, fmt.Sprintf("c%d", client))
}

// installKaas does nothing if the machine has that build.
func (r *Rig) installKaas(t testing.TB, machine string) {
	t.Helper()
	info, err := os.Stat(r.binary)
	if err != nil {
		t.Fatal(err)
	}
	build := strconv.FormatInt(info.ModTime().UnixNano(), 10)
	if installed, _ := r.try("exec", machine, "--", "cat", "/run/kaas-build"); strings.TrimSpace(installed) != build {
		r.Do(t, "put", machine, r.binary, "/bin/kaas")
		r.Do(t, "exec", machine, "--", "sh", "-c", "echo "+build+" >/run/kaas-build")
	}
}

func (m *machine) start(t testing.TB) {
	t.Helper()
	if m.isOff {
		m.rig.Do(t, "boot", m.name)
		m.rig.installKaas(t, m.name) // a machine keeps nothing but what is on the file server
		m.isOff = false
	}
	arguments := launch.Kaas{Settings: m.options.settings(), Flags: m.options.Flags}.Arguments()
	process, err := launch.Start(m.rig.command(append([]string{"exec", "-u", m.name, "--", "kaas"}, arguments...)...), m.logFile)
	// The host's forwarded ports are open before the broker listens in the machine.
	m.await(t, process, err, time.Second, func() error { return m.askHealth(&struct{}{}) })
}

func (m *machine) end(t testing.TB, signal syscall.Signal) {
	t.Helper()
	name := map[syscall.Signal]string{syscall.SIGKILL: "KILL", syscall.SIGTERM: "TERM"}[signal]
	if _, left := m.Wait(0); !left {
		if text, err := m.rig.try("exec", "-t", "1m", m.name, "--", "killall", "-"+name, "kaas"); err != nil {
			t.Logf("end kaas in %s: %v\n%s", m.name, err, text) // a fenced broker may just have left
		}
	}
	if status, left := m.Wait(ScaleTimeout(time.Minute)); !left {
		t.Errorf("kaas in %s did not leave after SIG%s", m.name, name)
		m.kaas.end(t, syscall.SIGKILL)
	} else if signal == syscall.SIGTERM && status != 0 {
		t.Errorf("kaas in %s left with status %d after SIGTERM", m.name, status)
	}
}

func (m *machine) freeze(t testing.TB) {
	t.Helper()
	m.rig.Do(t, "freeze", m.name)
}

func (m *machine) thaw(t testing.TB) {
	t.Helper()
	m.rig.Do(t, "thaw", m.name)
}

// PowerOff ends the broker's virtual machine at once. Resume starts both again.
func (b *Broker) PowerOff(t testing.TB) {
	t.Helper()
	m := b.machine(t)
	m.rig.Do(t, "crash", m.name)
	if _, left := m.Wait(rigTimeout); !left {
		t.Fatalf("kaas in %s outlives its machine", m.name)
	}
	m.isOff, b.running = true, false
}

// Cut disconnects the broker's virtual machine from the file server and the other brokers, but not
// from its clients.
func (b *Broker) Cut(t testing.TB) {
	t.Helper()
	m := b.machine(t)
	b.frozen.Store(true)
	m.rig.Do(t, "cut", m.name)
}

// Join ends Cut.
func (b *Broker) Join(t testing.TB) {
	t.Helper()
	m := b.machine(t)
	m.rig.Do(t, "join", m.name)
	b.frozen.Store(false)
}

func (b *Broker) machine(t testing.TB) *machine {
	t.Helper()
	m, is := b.process.(*machine)
	if !is {
		t.Fatal("the broker has no machine of its own")
	}
	return m
}
