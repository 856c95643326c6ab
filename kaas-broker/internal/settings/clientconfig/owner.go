package clientconfig

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/adminauth"
)

// startTime is how long a broker may listen before it has written the credentials.
const startTime = 2 * time.Second

func (f *File) isOwner() bool { return f != nil && f.DataDir != "" }

// ownerCredentials waits a moment for a broker that is just starting.
func (f *File) ownerCredentials(ctx context.Context) ([]sasl.Mechanism, error) {
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	for {
		credentials, err := adminauth.Credentials(f.DataDir)
		if !errors.Is(err, adminauth.ErrNoUsers) {
			return credentials, err
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return nil, err
		}
	}
}
