package clientconfig

import (
	"context"
	"errors"
	"io"
	"net"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// pingRetries is small, because a wrong security.protocol also looks like a lost connection.
const pingRetries = 2

// Ping makes a client's first request, and retries after a transient error of the network. franz-go
// retries those only once a broker has answered.
func Ping(ctx context.Context, client *kgo.Client) error { return ping(ctx, client, isTransient) }

func ping(ctx context.Context, client *kgo.Client, retriable func(error) bool) error {
	err := client.Ping(ctx)
	for retries := range pingRetries {
		// A third timeout would take the rest of a command's time.
		if !retriable(err) || retries > 0 && isTimeout(err) || retry.Sleep(ctx, startBackoff) != nil {
			break
		}
		if next := client.Ping(ctx); next == nil || ctx.Err() == nil {
			err = next
		}
	}
	return err
}

func isTransient(err error) bool {
	if lookup, is := errors.AsType[*net.DNSError](err); is {
		return !lookup.IsNotFound
	}
	return isTimeout(err) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.As(err, new(*kgo.ErrFirstReadEOF)) || errors.As(err, new(*os.SyscallError))
}

func isTimeout(err error) bool {
	failure, is := errors.AsType[net.Error](err)
	return is && failure.Timeout()
}
