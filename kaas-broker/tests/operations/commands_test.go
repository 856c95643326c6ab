package operations

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// commandTimeout ends a command that would wait for ever.
const commandTimeout = 5 * time.Minute

// outcome is the output of a line, and its error.
type outcome struct {
	output string
	err    error
}

// run executes a command line, without its leading "kaas".
func (w *world) run(ctx context.Context, s *site, user, stdin string, args ...string) outcome {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	servers := s.Bootstrap()
	if w.calm && s.Process(1).Lives() { // the command would connect to each
		servers = servers[:1]
	}
	environ := []string{"KAAS_BOOTSTRAP_SERVER=" + strings.Join(servers, ",")}
	if name, secret, scram := strings.Cut(user, " "); scram {
		environ = append(environ, "KAAS_CLIENT_USERNAME="+name, "KAAS_CLIENT_PASSWORD="+secret, "KAAS_CLIENT_SASL_MECHANISM=SCRAM-SHA-256")
	} else if s.sasl {
		environ = append(environ, "KAAS_CLIENT_USERNAME="+user, "KAAS_CLIENT_PASSWORD="+password, "KAAS_CLIENT_SASL_MECHANISM=PLAIN")
	}
	var stdout, stderr bytes.Buffer
	code := cli.Run(args, cli.Process{
		Context: ctx, Environ: environ, Stdin: strings.NewReader(stdin), Stdout: &stdout, Stderr: &stderr,
		Dial: s.Client(2), OpenFS: w.machine.OpenFS, OpenRemoteStore: w.openRemoteStore, Restic: w.restic,
		ActAsBroker: func(*config.Config) (zerolog.Logger, error) { return zerolog.New(s.Output()), nil },
	})
	o := outcome{output: stdout.String() + stderr.String()}
	switch {
	case code == 0:
	case code == 3 && args[0] == "consume" && strings.Contains(o.output, "a transaction is open"): // the model knows what it prints
	case code == 1:
		o.err = errors.Join(fmt.Errorf("exit code 1: %s", o.output), ctx.Err())
	default:
		w.t.Fatalf("kaas %q has the exit code %d: %s", args, code, o.output)
	}
	return o
}

// command turns a line into arguments. It adds the brokers' flags where a command needs them, and
// replaces what a script cannot know, such as ids.
func (w *world) command(l model.Line, dryRun bool) (args []string, stdin string) {
	args = strings.Fields(l.Verb)[1:]
	for _, flag := range l.Flags {
		switch name, value, _ := strings.Cut(flag, "="); {
		case name == "dry-run" && !dryRun:
		case name == "source-config":
			args = append(args, "--source-config="+w.sourceFile)
		case name == "password-file":
			args, stdin = append(args, "--password-file=-"), value
		case name == "id" && l.Verb == "kaas topics restore":
			args = append(args, "--id="+w.deletedID(l.Args[0]+value))
		case name == "delete-topic" && strings.Contains(value, "@"):
			args = append(args, "--delete-topic="+w.deletedID(value))
		case name == "from":
			for _, dir := range w.directories(value) {
				args = append(args, "--from="+dir)
			}
		default:
			args = append(args, "--"+flag)
		}
	}
	brokerFlags := w.here.Flags(1, w.here.Process(1).IP)
	switch l.Verb {
	case "kaas apply":
		return append(args, "--filename=-"), manifest(l)
	case "kaas snapshots verify":
		return append(args, w.directories(l.Args[0])...), ""
	case "kaas snapshots restore":
		return slices.Concat(args, w.directories(l.Args[0]), brokerFlags), ""
	case "kaas repair-volumes", "kaas rotate-keys":
		return append(args, brokerFlags...), ""
	case "kaas free-space":
		for i, flag := range brokerFlags {
			if strings.HasSuffix(flag, "-dir") || flag == "--log-dirs" {
				args = append(args, flag, brokerFlags[i+1])
			}
		}
	}
	return append(args, l.Args...), stdin
}

// deletedID finds the soft-deleted topic NAME@INDEX, or returns an id that no topic has.
func (w *world) deletedID(text string) string {
	name, index, _ := strings.Cut(text, "@")
	i, _ := strconv.Atoi(index)
	namesakes := w.model.Here.Namesakes(name)
	if i >= len(namesakes) {
		return uuid.NewString()
	}
	id, _ := admin.ParseTopicID(namesakes[i].ID)
	return id.String()
}

// directories has one for each volume of snapshot:NAME or backup:NAME.
func (w *world) directories(text string) (dirs []string) {
	kind, name, _ := strings.Cut(text, ":")
	for _, volume := range w.here.volumes {
		if kind == "backup" {
			dirs = append(dirs, path.Join("/backup", w.model.ResolveBackup(name), volume))
		} else {
			dirs = append(dirs, path.Join(w.here.Volume(volume).Path, snapshotsDir, name))
		}
	}
	return dirs
}

func manifest(l model.Line) string {
	config := make([]string, 0, len(l.Args))
	for _, pair := range l.Args[2:] {
		key, value, _ := strings.Cut(pair, "=")
		config = append(config, fmt.Sprintf("%s: %q", key, value))
	}
	return fmt.Sprintf("{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: topic}, spec: {topicName: %q, partitions: %s, config: {%s}}}",
		l.Args[0], l.Args[1], strings.Join(config, ", "))
}

// execute plays a line once, and checks nothing.
func (w *world) execute(ctx context.Context, l model.Line, dryRun bool) (o outcome) {
	s, state, user := w.here, w.model.Here, l.Actor
	w.calm = len(l.Fault) == 0
	if l.Actor == model.Source {
		s, state, user = w.source, w.model.Source, model.Admin
	}
	if send := requests[l.Verb]; send != nil {
		o.output, o.err = send(&request{l, s, s.client(user), state})
		return o
	}
	switch l.Verb {
	case "wait":
		w.wait(model.Duration(l.Args[0]))
	case "days":
		w.passDays(l.Number(0))
	case "stop":
		w.whileStopped(func() { time.Sleep(model.Duration(l.Args[0])) })
	case "restart":
		w.restart(l)
	case "copy":
		w.copySnapshot(l.Args[0], l.Args[0])
	case "damage":
		return w.damage(ctx, l)
	case "authenticate":
		return w.run(ctx, s, l.Args[0]+" "+l.Args[1], "", "topics", "list")
	case "kaas mirror push":
		return w.push(ctx, l, dryRun)
	case "kaas brokers unregister":
		_ = s.Process(l.Number(0)).Stop() // the cluster reports an error
		defer w.start()
		w.wait(10 * time.Second)
		fallthrough
	default:
		args, stdin := w.command(l, dryRun)
		if l.Actor == model.Offline {
			return w.runOffline(ctx, l, args)
		}
		return w.run(ctx, s, user, stdin, args...)
	}
	return o
}

// runOffline first loses what the command replaces. It repeats an interrupted command before any
// broker starts, as the manual says.
func (w *world) runOffline(ctx context.Context, l model.Line, args []string) outcome {
	w.stop()
	switch cluster, clusterDir := w.here.Volume(testcluster.ClusterDir).Direct, w.here.ClusterPath("."); {
	case l.Has("cluster-dir-only"):
		w.remove(cluster, clusterDir, func(name string) bool { return name != snapshotsDir })
	case l.Has("lost-volume"):
		w.remove(w.here.Volume(l.Value("lost-volume")).Direct, ".", everything)
	case l.Verb == "kaas snapshots restore":
		for _, volume := range w.here.volumes {
			w.remove(w.here.Volume(volume).Direct, ".", func(name string) bool { return name != snapshotsDir || strings.HasPrefix(l.Args[0], "backup:") })
		}
	case l.Has("rebuild-cluster-dir"):
		w.remove(cluster, clusterDir, everything)
	case l.Has("rebuild-assignment"):
		w.remove(cluster, clusterDir, func(name string) bool { return strings.HasPrefix(name, "assignment.") })
	}
	if l.Verb != "kaas rotate-keys" { // the manual says to restart all clients
		clear(w.here.producers)
	}
	if !w.hasUsedRemoteStore() {
		args = slices.DeleteFunc(args, func(arg string) bool { return arg == "--adopt-remote" })
	}
	stored := w.stored()
	o := outcome{err: context.Canceled}
	if len(l.Fault) > 0 {
		interrupted, cancel := context.WithTimeout(ctx, model.Duration(l.Fault[1]))
		defer cancel()
		o = w.run(interrupted, w.here, model.Admin, "", args...)
	}
	if o.err != nil {
		o = w.run(ctx, w.here, model.Admin, "", args...)
	}
	if o.err == nil {
		w.removeForeignObjects(o.output)
		w.resume()
		return o
	}
	left := w.stored() // brokers may not start now, so only the files can be checked
	for name, dir := range stored {
		if left[name] == "" {
			o.err = &failure{"refusal", "files in " + dir, "they are gone after: " + o.output}
		}
	}
	return o
}
