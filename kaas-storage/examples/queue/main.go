// Command queue is a durable job queue. "add" appends each line of its input as a job. "work" follows
// the jobs in another process, and prints each one at least once. Jobs are kept for a week.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// interval is that of the writer's checkpoints and of the worker's polls.
const interval = 50 * time.Millisecond

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "queue:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 2 || args[1] != "add" && args[1] != "work" {
		return errors.New("usage: queue DIR add <JOBS | queue DIR work")
	}
	disk, err := vfs.OS(args[0])
	if err != nil {
		return err
	}
	defer disk.Close()
	if args[1] == "add" {
		return add(context.Background(), disk, os.Stdin, os.Stdout)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return work(ctx, disk, os.Stdout)
}

func add(ctx context.Context, disk vfs.FS, in io.Reader, out io.Writer) (err error) {
	jobs, err := storage.OpenLog(ctx, disk, "jobs",
		storage.WithLock(), storage.WithCheckpointInterval(interval), storage.WithRetention(7*24*time.Hour, 0))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, jobs.Close(context.WithoutCancel(ctx))) }()
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		offset, err := jobs.Append(ctx, storage.Record{Value: lines.Bytes()})
		if err != nil {
			return err
		}
		fmt.Fprintln(out, "added job", offset)
	}
	return lines.Err()
}

// work keeps its position in a log of its own. The lock makes a second worker wait as a standby.
func work(ctx context.Context, disk vfs.FS, out io.Writer) (err error) {
	positions, err := storage.OpenLog(ctx, disk, "position", storage.WithLock(), storage.WithCompaction())
	if err != nil {
		return err
	}
	finishing := context.WithoutCancel(ctx)
	defer func() { err = errors.Join(err, positions.Close(finishing)) }()
	jobs, err := awaitJobs(ctx, disk)
	if err != nil {
		return err
	}
	defer jobs.Close()
	next, err := nextJob(ctx, positions, jobs)
	if err != nil {
		return err
	}
	for job, err := range jobs.Follow(ctx, next, interval) {
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(out, "job %d: %s\n", job.Offset, job.Value); err != nil {
			return err
		}
		position := storage.Record{Key: []byte("next"), Value: strconv.AppendInt(nil, job.Offset+1, 10)}
		if _, err := positions.Append(finishing, position); err != nil {
			return err
		}
	}
	return nil
}

// awaitJobs waits until the first writer has created the log.
func awaitJobs(ctx context.Context, disk vfs.FS) (*storage.Reader, error) {
	for ctx.Err() == nil {
		jobs, err := storage.OpenReader(disk, "jobs")
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, storage.ErrNoManifest) {
			return jobs, err
		}
		time.Sleep(interval)
	}
	return nil, context.Cause(ctx)
}

// nextJob skips the jobs that have expired.
func nextJob(ctx context.Context, positions *storage.Log, jobs *storage.Reader) (int64, error) {
	bounds, err := jobs.Bounds()
	_, end := positions.Bounds()
	if err != nil || end == 0 {
		return bounds.Start, err
	}
	last, err := positions.Get(ctx, end-1)
	if err != nil {
		return 0, err
	}
	next, err := strconv.ParseInt(string(last.Value), 10, 64)
	return max(next, bounds.Start), err
}
