package topology

import (
	"fmt"
	"strings"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// maxMessage bounds messages that quote a topology. Java clients cannot read a string of 32 KiB.
const maxMessage = 4096

type invalidError string

func (e invalidError) Error() string { return string(e) }

func (invalidError) Unwrap() error { return streams.ErrInvalidTopology }

func invalidf(format string, args ...any) error { return invalidError(messagef(format, args...)) }

func statusf(code streams.StatusCode, format string, args ...any) *streams.Status {
	return &streams.Status{Code: code, Detail: messagef(format, args...)}
}

// messagef shortens a long message in the middle, because the reason may come last.
func messagef(format string, args ...any) string {
	text := fmt.Sprintf(format, args...)
	if len(text) > maxMessage {
		text = text[:maxMessage/2] + "..." + text[len(text)-maxMessage/4:]
	}
	return strings.ToValidUTF8(text, "?")
}

func summarize(topics []string) string {
	const shown = 3
	if len(topics) <= shown {
		return strings.Join(topics, ", ")
	}
	return fmt.Sprintf("%s and %d additional topics", strings.Join(topics[:shown], ", "), len(topics)-shown)
}
