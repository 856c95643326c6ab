package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
)

func TestDumpShowsUncommittedBatchesOnlyWithAll(t *testing.T) {
	root := t.TempDir()
	log, err := storage.OpenLog(t.Context(), openDisk(t, root), "p", storage.WithConfig(storage.Config{Delete: true}))
	must.Succeed(t, err)
	defer log.Close(t.Context())
	p := log.Partition()
	_, err = log.Append(t.Context(), storage.Record{})
	must.Succeed(t, err)
	_, err = p.Append(storagetest.Transactional(t, 1, 0, 0, 1), storage.AppendOptions{})
	must.Succeed(t, err)
	_, err = p.AppendMarker(storage.MarkerAppend{ProducerID: 1})
	must.Succeed(t, err)
	_, err = log.Append(t.Context(), storage.Record{Value: []byte("three")})
	must.Succeed(t, err)
	_, err = p.Append(storagetest.Transactional(t, 2, 0, 0, 1), storage.AppendOptions{})
	must.Succeed(t, err)
	must.Succeed(t, log.Trim(t.Context(), 1))
	_, err = log.Append(t.Context(), storage.Record{})
	must.Succeed(t, err)

	expect := func(code int, offsets, says string, flags ...string) {
		t.Helper()
		exit, out, problems := call(append([]string{"dump", filepath.Join(root, "p")}, flags...)...)
		shown := ""
		for _, match := range regexp.MustCompile(`(?m)^  offset (\d) to`).FindAllStringSubmatch(out, -1) {
			shown += match[1]
		}
		if exit != code || shown != offsets || !regexp.MustCompile("(?s)"+says).MatchString(out) || len(flags) > 0 && strings.Contains(out, "not shown") {
			t.Errorf("%v: exit %d:\n%s%s", flags, exit, out, problems)
		}
	}
	expect(exitOK, "23", "aborted transactions.*from offset 4 on.*after the recovery point")
	expect(exitOK, "012345", "", "--all")
	expect(exitOK, "3", "", "--from", "3", "--limit", "1", "--all")

	segment := filepath.Join(root, "p/00000000000000000000.00000001.log")
	data, err := os.ReadFile(segment)
	must.Succeed(t, err)
	data[bytes.Index(data, []byte("three"))] ^= 1
	must.Succeed(t, os.WriteFile(segment, data, 0o600))
	expect(exitBad, "2", `DAMAGED .*00000001.log at byte \d+: .*wrong checksum.*repair-partition`)
	expect(exitOK, "012345", "CHECKSUM IS WRONG", "--all")
}

func TestDumpExplainsLostFiles(t *testing.T) {
	const remedy = `(?s).*Restore a backup.*repair-partition.*storage.WithRepair`
	for name, c := range map[string]struct {
		removed, dumped string
		code            int
		says            string
	}{
		"first segment":  {"*0.00000001.log", "p", exitBad, "DAMAGED .*segment with offset 0 is missing" + remedy},
		"middle segment": {"*1.00000001.log", "p", exitBad, "DAMAGED .*01.00000001.log: the segment with offset 1 is missing" + remedy},
		"last segment":   {"*2.00000001.log", "p", exitBad, "DAMAGED .*segment with offset 2 is missing" + remedy},
		"manifest":       {"manifest.*", "p", exitBad, "DAMAGED .*manifest.* is missing" + remedy},
		"no partition":   {"nothing", ".", exitFailed, "is not a log"},
	} {
		root := t.TempDir()
		log, err := storage.OpenLog(t.Context(), openDisk(t, root), "p", storage.WithConfig(storage.Config{SegmentBytes: 14}))
		if err != nil {
			t.Fatal(err)
		}
		for range 3 {
			_, appending := log.Append(t.Context(), storage.Record{})
			err = errors.Join(err, appending)
		}
		err = errors.Join(err, log.Close(t.Context()))
		files, _ := filepath.Glob(filepath.Join(root, "p", c.removed))
		for _, file := range files {
			err = errors.Join(err, os.Remove(file))
		}
		exit, out, problems := call("dump", filepath.Join(root, c.dumped))
		if err != nil || exit != c.code || !regexp.MustCompile(c.says).MatchString(out+problems) {
			t.Errorf("%s: %v, exit %d:\n%s%s", name, err, exit, out, problems)
		}
	}
}

func TestVerifyTakesNoTopicForAFile(t *testing.T) {
	for _, topic := range []string{"leader.00000001", "manifest.00000001", "00000000000000000001.journal"} {
		root := t.TempDir()
		log, err := storage.OpenLog(t.Context(), openDisk(t, root), topic+"/id/0")
		if err == nil {
			err = errors.Join(log.Close(t.Context()), os.WriteFile(filepath.Join(root, ".kaas-volume.json"), nil, 0o600))
		}
		if exit, out, problems := call("verify", root); err != nil || exit != exitOK || !strings.Contains(out, topic+"/id/0") {
			t.Errorf("%s: %v, exit %d:\n%s%s", topic, err, exit, out, problems)
		}
	}
}
