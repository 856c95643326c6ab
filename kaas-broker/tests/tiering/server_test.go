package tiering

import (
	"cmp"
	"crypto/rand"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/s3rig"
	"github.com/kaas-rs/kaas/kaas-s3"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
)

// All tests share one server, each with a prefix of its own.
var shared struct {
	once   sync.Once
	server *s3rig.Server
	err    error
}

func TestMain(m *testing.M) {
	m.Run()
	if shared.server != nil {
		shared.server.Close()
	}
}

func server(t *testing.T) *s3rig.Server {
	t.Helper()
	harness.NeedKaas(t)
	shared.once.Do(func() {
		shared.server, shared.err = s3rig.Start(harness.Root(t), cmp.Or(os.Getenv("KAAS_S3_SERVER"), "seaweedfs"))
	})
	if shared.err != nil {
		harness.Missing(t, shared.err.Error())
	}
	return shared.server
}

func openStore(t *testing.T, prefix string) remote.Store {
	store, err := s3.Open(t.Context(), server(t).URL(prefix))
	must.Succeed(t, err)
	return store
}

func TestStoreConformance(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	remotetest.Run(t, func(t *testing.T) remote.Store { return openStore(t, rand.Text()) })
}

func TestCheckStorage(t *testing.T) {
	t.Parallel()
	url := server(t).URL("check")
	for _, c := range []struct {
		url, env string
		status   int
		want     string
	}{
		{url, "", 0, "This store is safe"},
		{strings.Replace(url, "//kaas", "//missing", 1), "", 2, "bucket missing does not exist"},
		{url, "AWS_ACCESS_KEY_ID=hunter2", 2, "check AWS_ACCESS_KEY_ID"},
		{url, "AWS_SECRET_ACCESS_KEY=hunter2", 2, "check AWS_SECRET_ACCESS_KEY"},
		{url, "AWS_ACCESS_KEY_ID= AWS_SECRET_ACCESS_KEY=", 2, "no credentials"},
		{strings.Replace(url, "//kaas", "//id:hunter2@kaas", 1), "", 2, "must not contain credentials"},
	} {
		result := harness.Command{Program: harness.Binary(t), Arguments: []string{"check-storage", c.url}, Env: strings.Fields(c.env)}.Try(t)
		if output := result.Output + result.Errors; result.Status != c.status || !strings.Contains(output, c.want) || strings.Contains(output, "hunter2") {
			t.Errorf("want exit %d and %q, got exit %d: %s", c.status, c.want, result.Status, output)
		}
	}
	if left, err := openStore(t, "check").List(t.Context(), "", "", 9); err != nil || len(left) > 0 {
		t.Errorf("%v is left, %v", left, err)
	}
}
