package adminauth

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/twmb/franz-go/pkg/sasl"
	client "github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ErrNoUsers means that a directory lacks what brokers write there when they start.
var ErrNoUsers = errors.New("has no file users.*.json: it is no data directory of kaas, or no broker has run there yet; " +
	"if the brokers have a --cluster-dir, give that directory as --data-dir")

// Credentials returns the SASL mechanisms that authenticate a client as the administrator of the
// cluster with this data or cluster directory. It only reads. Errors wrap ErrNoUsers.
func Credentials(dataDir string) ([]sasl.Mechanism, error) {
	decided, err := read(dataDir)
	if err != nil {
		return nil, fmt.Errorf("authenticate as the owner of the data: %w", err)
	}
	own, err := password(decided.Salt)
	if err != nil {
		return nil, fmt.Errorf("authenticate as the owner of the data in %s: %w", dataDir, err)
	}
	auth := client.Auth{User: User, Pass: string(own)}
	return []sasl.Mechanism{auth.AsSha512Mechanism(), auth.AsSha256Mechanism()}, nil
}

// read looks for the policy in the data directory's part for the cluster, and in the directory
// itself.
func read(dataDir string) (*policy.Policy, error) {
	volume, err := vfs.OS(dataDir)
	if err != nil {
		return nil, err
	}
	for _, path := range []string{config.ClusterName, "."} {
		dir, err := volume.OpenDir(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		decided, err := policy.Read(dir)
		err = errors.Join(err, dir.Close())
		if !errors.Is(err, fs.ErrNotExist) {
			return decided, err
		}
	}
	return nil, fmt.Errorf("%s %w", dataDir, ErrNoUsers)
}
