package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/doctor"
)

// writtenReport is the result of kaas doctor --report.
type writtenReport struct {
	File    string   `json:"file"`
	Missing []string `json:"missing"`
}

// writeBugReport writes an archive even if no broker answers, because the error is worth reporting.
func writeBugReport(cmd *cobra.Command, c *connection, file string, accepted []string) error {
	p := c.process
	if err := checkReportFile(p, file); err != nil {
		return err
	}
	ctx, stop := p.interruptible()
	defer stop()
	survey, failure := within(ctx, c, func(ctx context.Context, client *admin.Client) (admin.Survey, error) {
		return client.Survey(ctx, c.cluster.Servers, adminapi.CheckupQuery{Diagnostics: true})
	})
	if ctx.Err() != nil {
		return errors.New("interrupted; no report was written")
	}
	report := doctor.NewReport(VersionLine(p.Version, p.Commit), &survey, failure, doctor.Examine(&survey, accepted))
	archive, err := report.Archive()
	switch {
	case err != nil:
	case file == "-":
		_, err = p.Stdout.Write(archive)
	default:
		err = createWhole(file, archive)
	}
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	for _, missing := range report.Missing {
		p.notice(cmd)("warning: missing from the report: " + missing)
	}
	if file != "-" {
		err = printResult(cmd, c, "", func(p *page, r writtenReport) {
			p.linef("Wrote %s. It names hosts, topics, groups and users, so read it before you publish it.", r.File)
		}, writtenReport{file, append([]string{}, report.Missing...)})
	}
	if err == nil && report.Empty {
		return errors.New("no broker has contributed to the report")
	}
	return err
}

func checkReportFile(p *Process, file string) error {
	switch {
	case file == "" || strings.HasSuffix(file, ".zip"):
		return usagef("--report %q: want the name of a tar.gz file, such as report.tar.gz", file)
	case file == "-" && isTerminal(p.Stdout):
		return usagef("--report -: standard output is a terminal; redirect it to a file")
	case file == "-":
		return nil
	}
	return checkAbsent(file)
}

func checkAbsent(file string) error {
	_, err := os.Lstat(file)
	if err == nil {
		return fmt.Errorf("%s exists: remove it, or choose another name", file)
	} else if errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(filepath.Dir(file))
	}
	return err
}

// createWhole creates a file with mode 0600. It appears complete or not at all, and replaces nothing.
func createWhole(file string, content []byte) error {
	temporary, err := os.CreateTemp(filepath.Dir(file), ".kaas-report-*")
	if err != nil {
		return err
	}
	defer os.Remove(temporary.Name())
	_, err = temporary.Write(content)
	if err := errors.Join(err, temporary.Sync(), temporary.Close()); err != nil {
		return err
	}
	if os.Link(temporary.Name(), file) == nil {
		return nil
	}
	// The file has appeared meanwhile, or the file system has no hard links.
	if err := checkAbsent(file); err != nil {
		return err
	}
	return os.Rename(temporary.Name(), file)
}
