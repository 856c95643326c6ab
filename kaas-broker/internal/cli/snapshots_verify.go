package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/units"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/restore"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const snapshotsVerifyHelp = `kaas snapshots verify checks a snapshot, or a copy of one, against its inventory. It needs no broker.
Name the snapshot's directory on each volume.

It compares the lengths of segments and the checksums of all other files but indexes. With --records
it also reads each batch. A snapshot's segments are the live ones, so that finds damage in the
cluster too, and kaas status then names the partition. It does not read remote storage, and names the
topics that have records only there.

With --share, each run continues where the last one on these volumes has ended.`

// maxFindings is how many damaged files a command names.
const maxFindings = 100

type verifyFlags struct {
	records     bool
	share, rate string
}

func snapshotsVerifyCommand(p *Process) *cobra.Command {
	var f verifyFlags
	cmd := &cobra.Command{
		Use: "verify DIR...", Short: "Check a snapshot or its copy, without a broker", Long: snapshotsVerifyHelp,
		Example: `  kaas snapshots verify /mnt/kaas/.kaas-snapshots/nightly /mnt/bulk/.kaas-snapshots/nightly
  kaas snapshots verify /mnt/kaas/.kaas-snapshots/nightly --share 10% --rate 50MB`,
		Args: someNames("directory"),
		RunE: func(cmd *cobra.Command, paths []string) error {
			share, meter, err := f.parse(cmd)
			if err != nil {
				return err
			}
			ctx, stop := p.interruptible()
			defer stop()
			return p.verifyDirs(ctx, cmd, paths, "", share, meter)
		},
	}
	cmd.Flags().BoolVar(&f.records, "records", false, "also read every batch, and check its checksum and offsets")
	cmd.Flags().StringVar(&f.share, "share", "", "read only this `PERCENT` of the records, such as 10%, and the next part next time")
	cmd.Flags().StringVar(&f.rate, "rate", "", "read records at no more than `BYTES` a second, such as 50MB")
	return cmd
}

// verifyDirs verifies the snapshot in these directories, which must have the id unless that is empty.
func (p *Process) verifyDirs(ctx context.Context, cmd *cobra.Command, paths []string, id string, share float64, meter *snapshots.Meter) error {
	dirs, closeAll, err := p.openSnapshotDirs(paths)
	if err != nil {
		return err
	}
	defer closeAll()
	snapshot, err := snapshots.Open(dirs)
	if err != nil {
		return err
	}
	if id != "" && snapshot.Inventory.ID != id {
		return fmt.Errorf("%s has another snapshot than the one just taken: it was replaced, or this is another volume", paths[0])
	}
	live := p.liveRoots(snapshot, dirs, paths)
	defer func() {
		for _, root := range live {
			_ = root.Close()
		}
	}()
	scrub := new(snapshots.Scrub)
	if share > 0 {
		scrub = snapshot.PlanScrub(share, live, time.Now())
	}
	return p.verifySnapshot(ctx, cmd, snapshot, scrub, meter)
}

// parse returns the share of the records to read, from 0 to 1.
func (f *verifyFlags) parse(cmd *cobra.Command) (share float64, meter *snapshots.Meter, _ error) {
	meter = new(snapshots.Meter)
	if f.records {
		share = 1
	}
	if cmd.Flags().Changed("rate") {
		if share, meter.BytesPerSecond = 1, parseRate(f.rate); meter.BytesPerSecond < 1 {
			return 0, nil, usagef("--rate %s: want bytes a second, such as 50MB or 64MiB", f.rate)
		}
	}
	if cmd.Flags().Changed("share") {
		// Without its sign, 0.1 could mean 10 %.
		number, signed := strings.CutSuffix(f.share, "%")
		percent, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
		if err != nil || !(percent > 0 && percent <= 100) || !signed && percent <= 1 {
			return 0, nil, usagef("--share %s: want a percentage above 0 and up to 100, such as 10%%", f.share)
		}
		share = percent / 100
	}
	return share, meter, nil
}

// parseRate reads a size whose "B" may be omitted, and "/s" added. It returns 0 for anything else.
func parseRate(text string) int64 {
	bytes, _ := units.Bytes(strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(text), "/s"), "b") + "b")
	return int64(min(bytes, 1<<62))
}

func (p *Process) verifySnapshot(ctx context.Context, cmd *cobra.Command, s *snapshots.Snapshot, scrub *snapshots.Scrub, meter *snapshots.Meter) error {
	stop := p.showState(cmd, restore.DescribeVerification(s, scrub.Segments, meter))
	findings, err := s.Verify(ctx, scrub.Segments, meter)
	stop()
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted; the snapshot is not verified")
	} else if err != nil {
		return err
	}
	if err := scrub.Finish(findings); err != nil {
		p.notice(cmd)(fmt.Sprintf("warning: the cluster does not learn the result, and the next share may be the same: %v", err))
	}
	if len(findings) > 0 {
		p.noticeFindings(cmd, findings)
		return fmt.Errorf("%s is incomplete or damaged", s.Inventory.Label())
	}
	remote, err := remoteTopics(s)
	if err != nil {
		p.notice(cmd)(fmt.Sprintf("warning: cannot tell which topics need remote storage: %v", err))
	}
	p.noticeRemoteTopics(cmd, remote, s.Inventory.RemoteDeleteDelayMs)
	var text page
	total, read := snapshots.SizeOf(s.Segments()), snapshots.SizeOf(scrub.Segments)
	text.linef("The %s matches its inventory: %s, with %s of records.", s.Inventory.Label(), countPartitions(s), display.Bytes(total))
	if len(scrub.Segments) > 0 {
		text.linef("Read %s in %s, and found no damage.", display.Bytes(read), counted(len(scrub.Segments), "segment"))
	}
	if missing := s.Inventory.Missing; len(missing) > 0 {
		text.linef("It was made with --allow-incomplete, and lacks: %s", strings.Join(missing, ", "))
	}
	_, err = io.WriteString(p.Stdout, text.text.String())
	return err
}

// countPartitions counts topic and coordinator partitions separately, as kaas snapshots list and
// kaas status do.
func countPartitions(s *snapshots.Snapshot) string {
	slots := 0
	for _, p := range s.Partitions {
		if p.IsCoordinator() {
			slots++
		}
	}
	return counted(len(s.Partitions)-slots, "partition") + " and " + counted(slots, "coordinator partition")
}

func (p *Process) noticeFindings(cmd *cobra.Command, findings []snapshots.Finding) {
	for _, f := range findings[:min(len(findings), maxFindings)] {
		p.notice(cmd)(f.String())
	}
	if more := len(findings) - maxFindings; more > 0 {
		p.notice(cmd)("and " + counted(more, "more file"))
	}
}

func (p *Process) showState(cmd *cobra.Command, state func() string) (stop func()) {
	return showChangingProgress(p.Stderr, func() string { return cmd.CommandPath() + ": " + state() })
}

// liveRoots opens the volumes on which a directory is the cluster's own snapshot, and not a copy.
func (p *Process) liveRoots(s *snapshots.Snapshot, dirs []vfs.Dir, paths []string) map[string]vfs.Dir {
	// The brokers must read a report also if another user has written it. Its directory is private.
	readable := vfs.Modes{File: func(string) fs.FileMode { return 0o644 }}
	live := make(map[string]vfs.Dir)
	for _, v := range s.Inventory.Volumes {
		path, err := filepath.Abs(paths[slices.Index(dirs, s.Dir(v.Name))])
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			path = resolved
		}
		if err != nil || filepath.Base(filepath.Dir(path)) != snapshots.DirName {
			continue
		}
		disk, err := p.OpenFS.Open(filepath.Dir(filepath.Dir(path)), vfs.OSOptions{Modes: readable})
		if err != nil {
			continue
		}
		if stamped, _ := storage.HasIdentity(disk); stamped {
			if root, err := disk.OpenDir("."); err == nil {
				live[v.Name] = root
			}
		}
		_ = disk.Close()
	}
	return live
}
