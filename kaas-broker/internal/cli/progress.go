package cli

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// progressInterval is the time between two lines of progress where a line cannot be replaced.
const progressInterval = 10 * time.Second

// showProgress says what a slow command is doing, and for how long: in one line of a terminal that
// it replaces each second, elsewhere in a new line now and then. A fast command prints nothing.
// Nothing else may write to out until stop has returned.
func showProgress(out io.Writer, activity string) (stop func()) {
	return showChangingProgress(out, func() string { return activity })
}

// showProgressAt is showProgress for a command that connects meanwhile. It makes room for the notices of
// that cluster, which must come one at a time, and before stop.
func showProgressAt(cluster *clientconfig.Cluster, out io.Writer, activity string) (stop func()) {
	notice, stopCurrent := cluster.Notice, showProgress(out, activity)
	cluster.Notice = func(text string) {
		stopCurrent()
		notice(text)
		stopCurrent = showProgress(out, activity)
	}
	return func() {
		stopCurrent()
		cluster.Notice = notice
	}
}

// showChangingProgress is showProgress for a command with several steps. Another goroutine calls
// activity.
func showChangingProgress(out io.Writer, activity func() string) (stop func()) {
	terminal, interval := isTerminal(out), progressInterval
	if terminal {
		interval = time.Second
	}
	stopped := make(chan struct{})
	var display sync.WaitGroup
	display.Go(func() {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for elapsed := interval; ; elapsed += interval {
			select {
			case <-stopped:
				if terminal && elapsed > interval {
					fmt.Fprint(out, "\r\x1b[K")
				}
				return
			case <-ticker.C:
			}
			if text := fmt.Sprintf("%s (%v)", printable.Text(activity()), elapsed); terminal {
				fmt.Fprintf(out, "\r%s\x1b[K", fitLine(out, text))
			} else {
				fmt.Fprintln(out, text)
			}
		}
	})
	return func() {
		close(stopped)
		display.Wait()
	}
}

// fitLine shortens a text to one line of the terminal, because only that line can be replaced.
func fitLine(out io.Writer, text string) string {
	file, is := out.(*os.File)
	if !is {
		return text
	}
	characters := []rune(text)
	if width, _, err := term.GetSize(int(file.Fd())); err == nil && width > 1 && len(characters) >= width {
		return string(characters[:width-1])
	}
	return text
}
