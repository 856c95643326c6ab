package drill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// Fault is something that happens to one broker after the other.
type Fault struct {
	name string
	// inject returns once nothing keeps the broker from recovering. No interrupt ends its ctx.
	inject func(ctx context.Context, s *session, victim admin.BrokerStatus) error
}

// Drain is the fault that moves all partitions away from a broker, and lets them return.
func Drain() Fault { return Fault{"drain", drain} }

func drain(ctx context.Context, s *session, victim admin.BrokerStatus) error {
	if !s.isKaas || len(s.brokers) == 1 {
		return errors.New("a drain needs at least two brokers of kaas: name a fault with --fault")
	}
	set := func(drained bool) string {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.Timeout)
		defer cancel()
		return s.admin.SetDrained(ctx, victim.ID, drained, false).Error
	}
	// A drain that has failed may still be in effect.
	drainFailure, undrainFailure := set(true), set(false)
	switch {
	case undrainFailure != "" && undrainFailure != drainFailure:
		return fmt.Errorf("%s; run kaas brokers undrain %d", undrainFailure, victim.ID)
	case drainFailure != "":
		return errors.New(drainFailure)
	}
	return nil
}

// Command is the fault that sh runs. The broker is named only in the environment, so that nothing
// from the cluster becomes a part of the command's text.
func Command(text string, environ []string) Fault {
	return Fault{text, func(ctx context.Context, _ *session, victim admin.BrokerStatus) error {
		host, port, _ := net.SplitHostPort(victim.Address) // the status has joined them
		cmd := exec.CommandContext(ctx, "sh", "-c", text)
		cmd.Env = slices.Concat(environ, []string{"BROKER=" + strconv.Itoa(int(victim.ID)), "BROKER_HOST=" + host, "BROKER_PORT=" + port})
		return runDetached(ctx, cmd)
	}}
}

// shownOutput is how many bytes of a failed command's output its error quotes.
const shownOutput = 1000

func runDetached(ctx context.Context, cmd *exec.Cmd) error {
	// A broker that the command starts in the background would keep a pipe open, and die when it closes.
	output, err := os.CreateTemp("", Prefix)
	if err != nil {
		return err
	}
	defer os.Remove(output.Name())
	defer output.Close()
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = output, output, 10*time.Second
	detach(cmd)
	if err = cmd.Run(); err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = errors.New("it has not ended within --recovery-timeout")
	}
	size, _ := output.Seek(0, io.SeekCurrent)
	last, _ := io.ReadAll(io.NewSectionReader(output, max(0, size-shownOutput), shownOutput))
	if last = bytes.TrimSpace(last); len(last) > 0 {
		return fmt.Errorf("%w: %s", err, last)
	}
	return err
}
