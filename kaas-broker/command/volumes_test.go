//go:build unix

package command

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/logdirs"
)

func TestVolumesUsage(t *testing.T) {
	for name, test := range map[string]struct {
		arguments      string
		code           int
		stdout, stderr []string
	}{
		"help":               {"--help", exitOK, []string{"kaas volumes drain old", "cordoned", "Exit codes"}, nil},
		"unknown word":       {"empty old", exitUsage, nil, []string{`"empty" is unknown: want move or drain`}},
		"move nothing":       {"move", exitUsage, nil, []string{"TOPIC[:PARTITIONS] VOLUME"}},
		"move nowhere":       {"move orders", exitUsage, nil, []string{"TOPIC[:PARTITIONS] VOLUME"}},
		"drain nothing":      {"drain", exitUsage, nil, []string{"which volume?"}},
		"partitions":         {"move orders:0,x bulk", exitUsage, nil, []string{"want partitions as in orders:0,3-5"}},
		"backward range":     {"move orders:3-1 bulk", exitUsage, nil, []string{"want partitions"}},
		"no topic":           {"move :1 bulk", exitUsage, nil, []string{"names no topic"}},
		"two places to move": {"move orders bulk --to old", exitUsage, nil, []string{"--to is for drain"}},
		"format":             {"-o properties", exitUsage, nil, []string{"want text or json"}},
	} {
		t.Run(name, func(t *testing.T) {
			stdout, stderr := call(t, "127.0.0.1:1", test.code, "", append([]string{"volumes"}, strings.Fields(test.arguments)...)...)
			mention(t, "standard output", stdout, test.stdout)
			mention(t, "standard error", stderr, test.stderr)
		})
	}
}

func TestVolumesInMemory(t *testing.T) {
	server := brokertest.Start(t).Addr()
	call(t, server, exitOK, "", "produce", "--topic", "orders", "hello")
	said, _ := call(t, server, exitOK, "", "volumes")
	mention(t, "list", said, []string{"VOLUME", "default  1 ", "memory"})
	for arguments, want := range map[string]string{
		"move orders bulk":     "there is no volume bulk",
		"move sales default":   "no broker has such partitions of a topic sales",
		"move orders:7 bulk":   "there is no volume bulk",
		"drain bulk":           "there is no volume bulk",
		"drain default":        "partition orders-0 has nowhere to go",
		"drain default --to x": "there is no volume x",
	} {
		_, said := call(t, server, exitFailed, "", append([]string{"volumes"}, strings.Fields(arguments)...)...)
		mention(t, arguments, said, []string{want})
	}
}

// Topics leave a volume while it is used, and can be read afterwards.
func TestDrain(t *testing.T) {
	t.Parallel()
	p := start(t, "--data-dir", t.TempDir(), "--log-dirs", "bulk="+t.TempDir()+",gold="+t.TempDir()+":class=gold:reserved")
	awaitVolumes(t, p)
	call(t, p.address, exitOK, "", "produce", "--topic", "orders", "first")
	call(t, p.address, exitOK, "", "produce", "--topic", "sales", "one")

	said, _ := call(t, p.address, exitOK, "", "volumes", "move", "orders", "gold")
	mention(t, "move", said, []string{"orders is on gold"})
	_, said = call(t, p.address, exitFailed, "", "volumes", "drain", "gold", "--to", "silver")
	mention(t, "unknown volume", said, []string{"there is no volume silver"})
	said, warned := call(t, p.address, exitOK, "", "volumes", "drain", "gold", "--to", "bulk")
	mention(t, "drain", said, []string{"gold is empty"})
	mention(t, "standard error", warned, []string{"gold is not cordoned"})
	call(t, p.address, exitOK, "", "volumes", "move", "sales", "default") // where it may be already
	said, _ = call(t, p.address, exitOK, "", "volumes", "drain", "default", "-o", "json")
	var last logdirs.Progress
	lines := strings.Split(strings.TrimSpace(said), "\n")
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &last); err != nil || last.Partitions != 0 || last.Total != 1 {
		t.Errorf("progress ended with %s: %v", lines[len(lines)-1], err)
	}

	said, _ = call(t, p.address, exitOK, "", "volumes", "-o", "json")
	var list struct {
		Volumes []struct {
			Partitions int
			FreeBytes  int64
			Moves      []any
		}
	}
	if err := json.Unmarshal([]byte(said), &list); err != nil || len(list.Volumes) != 3 {
		t.Fatalf("list %s: %v", said, err)
	}
	for i, want := range []int{0, 2, 0} {
		if v := list.Volumes[i]; v.Partitions != want || v.FreeBytes <= 0 || len(v.Moves) > 0 {
			t.Errorf("%+v, want %d partitions", v, want)
		}
	}
	call(t, p.address, exitOK, "", "produce", "--topic", "orders", "second")
	if read, _ := call(t, p.address, exitOK, "", "consume", "--topic", "orders", "--from-beginning", "--max-messages", "2"); read != "first\nsecond\n" {
		t.Errorf("read %q", read)
	}
}

func TestDrainNamesSoftDeletedTopics(t *testing.T) {
	t.Parallel()
	p := start(t, "--data-dir", t.TempDir(), "--log-dirs", "old="+t.TempDir()+":reserved", "--override", "kaas.topic.soft.delete.ms=3600000")
	awaitVolumes(t, p)
	call(t, p.address, exitOK, "", "topics", "create", "orders", "--config", "kaas.volumes=old")
	call(t, p.address, exitOK, "", "topics", "delete", "orders")
	said, warned := call(t, p.address, exitFailed, "", "volumes", "drain", "old", "--to", "default")
	if mention(t, "drain", warned, []string{"old still has the deleted topics [orders]"}); strings.Contains(said, "empty") {
		t.Errorf("the drain says %s", said)
	}
	call(t, p.address, exitOK, "", "topics", "restore", "orders")
	said, _ = call(t, p.address, exitOK, "", "volumes", "drain", "old", "--to", "default")
	mention(t, "drain", said, []string{"old is empty"})

	said, _ = call(t, p.address, exitOK, "", "config", "describe")
	mention(t, "settings", said, []string{"kaas.topic.soft.delete.ms", "kaas.data.dir"})
	if strings.Count(said, "kaas.log.dirs") != 1 || strings.Contains(said, "kaas.journal.enable") {
		t.Errorf("settings: %s", said)
	}
}

// The leaders take the request, and the controller writes it down, wherever it is.
func TestMoveInACluster(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir, bulk := initialized(t, t.TempDir()), t.TempDir()
	first := start(t, "--data-dir", dir, "--node-id", "1", "--log-dirs", "bulk="+bulk+":reserved", "--override", "num.partitions=4")
	second := start(t, "--data-dir", dir, "--node-id", "2", "--log-dirs", "bulk="+bulk+":reserved")
	awaitVolumes(t, second)
	call(t, first.address, exitOK, "", "produce", "--topic", "orders", "first")
	said, _ := call(t, second.address, exitOK, "", "volumes", "move", "orders", "bulk")
	mention(t, "move", said, []string{"orders is on bulk"})
	said, _ = call(t, first.address, exitOK, "", "volumes", "drain", "bulk")
	mention(t, "drain", said, []string{"bulk is empty"})
	if read, _ := call(t, second.address, exitOK, "", "consume", "--topic", "orders", "--from-beginning", "--max-messages", "1"); read != "first\n" {
		t.Errorf("read %q", read)
	}
}

// awaitVolumes waits for the further volumes, which a broker opens while it already serves.
func awaitVolumes(t *testing.T, p *process) {
	t.Helper()
	testwait.Until(t, waitTimeout, "all volumes are open", func() bool {
		said, _ := call(t, p.address, exitOK, "", "volumes", "-o", "json")
		return !strings.Contains(said, `"away"`)
	})
}
