package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// growthStage is what some rows need in place of one running broker. Either function may be nil.
type growthStage struct {
	enter, leave func(*inventory, context.Context) error
}

var (
	// mirrored has a second cluster, which mirrors the inventory and gets the commands.
	mirrored = &growthStage{enter: (*inventory).startMirror, leave: (*inventory).stopMirror}
	// stopped has a copy of the stopped broker's data in the folder copy, which commands may change.
	stopped = &growthStage{enter: (*inventory).stopAndCopy, leave: (*inventory).start}
	// clustered rows run on an inventory of their own, with three brokers and without records.
	clustered = &growthStage{}
)

func mirrorCommands() []growthRow {
	return inStage(mirrored, " with a mirror",
		growthRow{name: "a second without records", scope: allItems, run: idleRow().run}, // a mirror asks its source about every partition
		commandRow(allItems, "mirror list"),
		commandRow(allItems, "mirror describe source"),
		commandRow(allItems, "mirror describe source --groups"),
		commandRow(allItems, "mirror check source"),
		commandRow(allItems, "mirror copy-acls --source-config source.properties --dry-run"),
		commandRow(allItems, "mirror promote source --all --dry-run"),
		commandRow(allItems, "mirror rehearse source --dry-run"),
		commandRow(oneItem, "mirror resync source ONE --dry-run"),
		commandRow(allItems, "mirror alter source --max-bytes-per-second 100000000UNIQUE"),
		commandRow(allItems, "mirror pause source", "mirror resume source"),
	)
}

func offlineCommands() []growthRow {
	return inStage(stopped, " without a broker",
		commandRow(oneItem, "init --data-dir new-UNIQUE"),
		commandRow(allItems, "free-space --data-dir copy"),
		commandRow(allItems, "repair-volumes --data-dir copy"),
		commandRow(allItems, "rotate-keys --data-dir copy"),
	)
}

func clusterOperations() []growthRow {
	return inStage(clustered, " on three brokers",
		idleRow(),
		routeRow(oneItem, "/healthz"),
		routeRow(oneItem, "/readyz"),
		requestRow(oneItem, "IncrementalAlterConfigs of one", alterConfigsOf),
		newItemsRow(oneItem, "CreateTopics, DeleteTopics of one", createTopicsOf, deleteTopicsOf),
		newItemsRow(oneItem, "CreateAcls, DeleteAcls of one", createACLsOf, deleteACLsOf),
		commandRow(allItems, "status"),
		// With only one broker, each further drain would come before its partitions have returned.
		commandRow(allItems, "brokers drain 1", "brokers undrain 1", "brokers drain 2", "brokers undrain 2"),
	)
}

func inStage(stage *growthStage, suffix string, rows ...growthRow) []growthRow {
	return forEach(rows, func(r growthRow) growthRow {
		r.name += "," + suffix
		r.stage, r.onlyKaas = stage, true
		return r
	})
}

// enter leaves the present stage for another one, or for none.
func (v *inventory) enter(ctx context.Context, next *growthStage) error {
	former := v.stage
	if next == former {
		return nil
	}
	v.stage = next
	if former != nil && former.leave != nil {
		if err := former.leave(v, ctx); err != nil {
			return err
		}
	}
	if next == nil || next.enter == nil {
		return nil
	}
	return next.enter(v, ctx)
}

func (v *inventory) stopAndCopy(ctx context.Context) error {
	if err := errors.Join(v.end(ctx, syscall.SIGTERM), os.RemoveAll(v.file("copy"))); err != nil {
		return err
	}
	return exec.CommandContext(ctx, "cp", "-a", v.file("data"), v.file("copy")).Run()
}

// startMirror returns when the mirror has the records of the last item.
func (v *inventory) startMirror(ctx context.Context) (err error) {
	by := v.server.launcher.(kaasLauncher)
	by.saslAddress = ""
	if v.mirror, err = newServer(by, v.file("mirror-"+strconv.Itoa(len(v.names)))); err != nil {
		return err
	}
	source := []byte("bootstrap.servers=" + v.server.address + "\n")
	if err := errors.Join(os.Mkdir(v.mirror.dir, 0o750), os.WriteFile(v.file("source.properties"), source, 0o600)); err != nil {
		return err
	}
	if err := v.mirror.start(ctx); err != nil {
		return err
	}
	if err := v.commands(ctx, "mirror create source --source-config source.properties --topics item-.*"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		err := v.commands(ctx, "consume --from-beginning -n 1 -t "+v.names[len(v.names)-1])
		if err == nil || sleep(ctx, time.Second) != nil {
			return err
		}
	}
}

func (v *inventory) stopMirror(ctx context.Context) error {
	mirror := v.mirror
	if mirror == nil {
		return nil
	}
	v.mirror = nil
	return mirror.kill(ctx)
}
