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
	for range pingRetries {
		if !retriable(err) || retry.Sleep(ctx, startBackoff) != nil {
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
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.As(err, new(*kgo.ErrFirstReadEOF)) || errors.As(err, new(*os.SyscallError))
}
