package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"
)

func readingCommands() []growthRow {
	return []growthRow{
		commandRow(oneItem, "version"),
		commandRow(oneItem, "format-level describe"),
		commandRow(oneItem, "completion bash"),
		commandRow(allItems, "status"),
		commandRow(allItems, "doctor"),
		commandRow(allItems, "brokers list"),
		commandRow(allItems, "volumes list"),
		commandRow(oneItem, "clients list"),
		commandRow(oneItem, "clients list --group-by user"),
		commandRow(oneItem, "snapshots list"),
		commandRow(allItems, "topics list"),
		commandRow(allItems, "topics list -o json"),
		commandRow(allItems, "topics list --deleted"),
		commandRow(oneItem, "topics describe ONE"),
		commandRow(allItems, "topics describe ALL -o yaml"),
		commandRow(allItems, "topics describe ALL"),
		commandRow(allItems, "topics describe --regex item-.*"),
		commandRow(allItems, "groups list"),
		commandRow(allItems, "groups describe ALL --behind"),
		commandRow(oneItem, "groups list -t ONE"),
		commandRow(oneItem, "groups describe ONE"),
		commandRow(allItems, "groups describe everything"),
		commandRow(allItems, "groups describe ALL"),
		commandRow(allItems, "transactions list"),
		commandRow(allItems, "transactions list --open"),
		commandRow(oneItem, "transactions describe ONE"),
		commandRow(allItems, "transactions describe ALL"),
		commandRow(oneItem, "config describe"),
		commandRow(oneItem, "config describe -t ONE"),
		commandRow(oneItem, "config describe --all"),
		commandRow(oneItem, "config describe -g ONE"),
		commandRow(allItems, "acls list"),
		commandRow(oneItem, "acls list -t ONE"),
		commandRow(oneItem, "acls list ONE"),
		commandRow(allItems, "users list"),
		commandRow(allItems, "quotas list"),
		commandRow(oneItem, "quotas list --user ONE"),
		commandRow(allItems, "export"),
		commandRow(allItems, "diff -f export.yaml"),
		commandRow(allItems, "apply -f export.yaml"),
	}
}

func changingCommands() []growthRow {
	return []growthRow{
		commandRow(oneItem, "topics create new-UNIQUE", "topics delete new-UNIQUE"),
		commandRow(oneItem, "topics clone ONE new-UNIQUE", "topics delete new-UNIQUE"),
		commandRow(oneItem, "topics clone ONE new-UNIQUE --groups", "topics delete new-UNIQUE"),
		commandRow(allItems, "topics delete ALL --dry-run"),
		commandRow(oneItem, "topics alter ONE -c retention.ms=100000000UNIQUE"),
		commandRow(allItems, "topics alter ALL -c retention.ms=100000000UNIQUE"),
		commandRow(oneItem, "topics delete-records ONE -p 0 --before 0"),
		commandRow(oneItem, "config set -t ONE retention.ms=100000000UNIQUE", "config unset -t ONE retention.ms"),
		commandRow(allItems, "config set log.retention.ms=100000000UNIQUE", "config unset log.retention.ms"),
		commandRow(oneItem, "groups reset-offsets ONE --to earliest"),
		commandRow(allItems, "groups reset-offsets everything --to 1h"),
		commandRow(allItems, "groups reset-offsets everything --from-file offsets.json"),
		commandRow(allItems, "groups reset-offsets new --to-group everything", "groups delete new"),
		commandRow(oneItem, "groups reset-offsets new -t ONE --to latest", "groups delete-offsets new -t ONE"),
		commandRow(allItems, "groups delete ALL --dry-run"),
		commandRow(oneItem, "groups remove-member ONE --all"),
		commandRow(oneItem, "transactions abort ONE"),
		commandRow(oneItem, "clients close --user ONE"),
		commandRow(oneItem, "acls create new --allow 'read topic new'", "acls delete new --all"),
		commandRow(oneItem, "users add new", "users password new", "users remove new"),
		commandRow(oneItem, "quotas set --user new producer_byte_rate=1MiB", "quotas delete --user new"),
		commandRow(oneItem, "volumes move ONE default"),
		commandRow(allItems, "repair-partition --all"),
	}
}

func consoleCommands() []growthRow {
	return []growthRow{
		commandRow(oneItem, "produce -t sink hello"),
		commandRow(oneItem, "consume -t lines --from-beginning -n 1"),
		commandRow(oneItem, "consume -t lines --last 5 -e"),
		commandRow(oneItem, "consume -t lines -g new-UNIQUE --from-beginning -n 1", "groups delete new-UNIQUE"),
		commandRow(allItems, "consume -t lines -e"),
		commandRow(allItems, "consume -t lines -e --since 1h --key absent"),
		commandRow(allItems, "consume -t lines -e -o json"),
		commandRow(allItems, "produce -t sink <lines.txt"),
		commandRow(allItems, "produce -t sink --input json <lines.json"),
	}
}

// snapshotCommands leave much background work, so they come late.
func snapshotCommands() []growthRow {
	return []growthRow{commandRow(allItems, "snapshots create new --timeout 10m", "snapshots verify data/.kaas-snapshots/new", "snapshots delete new")}
}

func healthRoutes() []growthRow {
	return []growthRow{
		idleRow(),
		routeRow(oneItem, "/healthz"),
		routeRow(oneItem, "/readyz"),
		routeRow(allItems, "/metrics"),
		routeRow(oneItem, "/"),
		routeRow(allItems, "/status/overview"),
		routeRow(allItems, "/status/topics"),
		routeRow(allItems, "/status/groups"),
		routeRow(allItems, "/status/moves"),
		routeRow(allItems, "/status/mirrors"),
		routeRow(oneItem, "/status/topic?topic=ONE"),
		routeRow(oneItem, "/status/settings?topic=ONE"),
		routeRow(oneItem, "/status/readers?topic=ONE"),
		routeRow(oneItem, "/status/partitions?topic=ONE"),
		routeRow(oneItem, "/status/group?group=ONE"),
		routeRow(oneItem, "/status/members?group=ONE"),
	}
}

func idleRow() growthRow {
	return growthRow{name: "an idle second", scope: oneItem, run: func(ctx context.Context, _ *inventory) error { return sleep(ctx, time.Second) }}
}

// commandRow runs command lines of kaas, one after the other. See inventory.commands for their syntax.
func commandRow(s scope, lines ...string) growthRow {
	run := func(ctx context.Context, v *inventory) error { return v.commands(ctx, lines...) }
	return growthRow{name: "kaas " + strings.Join(lines, "; "), scope: s, run: run, onlyKaas: true}
}

// commands runs command lines in the broker's folder. They may have words in single quotes, <FILE and
// >FILE. ONE stands for an item's name, ALL for all names, and UNIQUE for a new number that the lines
// share.
func (v *inventory) commands(ctx context.Context, lines ...string) error {
	placeholders := strings.NewReplacer("ONE", v.names[0], "ALL", strings.Join(v.names, " "), "UNIQUE", v.unique())
	for _, line := range lines {
		if err := v.command(ctx, words(placeholders.Replace(line))); err != nil {
			return fmt.Errorf("kaas %s: %w", line, err)
		}
	}
	return nil
}

func words(line string) (all []string) {
	for i, part := range strings.Split(line, "'") {
		if quoted := i%2 == 1; quoted {
			all = append(all, part)
		} else {
			all = append(all, strings.Fields(part)...)
		}
	}
	return all
}

func (v *inventory) command(ctx context.Context, words []string) error {
	var stderr strings.Builder
	command := exec.CommandContext(ctx, v.kaas)
	command.Dir = v.server.dir
	command.Env = []string{"KAAS_BOOTSTRAP_SERVER=" + cmp.Or(v.mirror, v.server).address}
	command.Stderr = &stderr
	for _, word := range words {
		switch word[0] {
		case '<':
			file, err := os.Open(v.file(word[1:]))
			if err != nil {
				return err
			}
			defer file.Close()
			command.Stdin = file
		case '>':
			file, err := os.Create(v.file(word[1:]))
			if err != nil {
				return err
			}
			defer file.Close()
			command.Stdout = file
		default:
			command.Args = append(command.Args, word)
		}
	}
	err := command.Run()
	hasFindings := command.ProcessState.ExitCode() == 1 && stderr.Len() == 0 // as from kaas doctor
	if err != nil && !hasFindings {
		return fmt.Errorf("%w: %.300s", err, strings.TrimSpace(stderr.String()))
	}
	v.commandTime += command.ProcessState.UserTime() + command.ProcessState.SystemTime()
	return nil
}

// routeRow gets a path of the health address.
func routeRow(s scope, path string) growthRow {
	run := func(ctx context.Context, v *inventory) error {
		url := "http://" + healthAddress(v.server.address) + strings.ReplaceAll(path, "ONE", v.names[0])
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
		if err != nil {
			return err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("status %s", response.Status)
		}
		_, err = io.Copy(io.Discard, response.Body)
		return err
	}
	return growthRow{name: "GET " + path, scope: s, run: run, onlyKaas: true}
}
