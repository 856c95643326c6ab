package cli_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster/clustertest"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestDoctorWithASeparateClusterDirectoryAndACLs(t *testing.T) {
	t.Parallel()
	cluster := t.TempDir()
	b, _ := serve(t, nil, config.Input{Args: []string{
		"--data-dir", t.TempDir(), "--cluster-dir", cluster, "--override", "authorizer.class.name=" + config.StandardAuthorizer,
	}})
	sh := clitest.NewShell(t, "")
	sh.Environ = []string{"KAAS_DEFAULT_CONNECTION=--data-dir " + cluster + " --bootstrap-server " + b.Addr("SASL_PLAINTEXT").String()}
	sh.Await("status", 0, "cluster 0 0 B", "% "+cluster)
	sh.Expect("volumes", 0, cluster+" takes no topics")
	sh.Expect("volumes -o json", 0, `"clusterVolume": { "name": "cluster"`)
	sh.Expect("doctor", 1, "on the same file system as topics", "both claims", "!controlPlane.enabled", "!has not seen the mount",
		"no producer in the last 15 minutes acks, idempotence, batch-size, quotas")

	sh.Expect("acls create * --allow 'read topic news' --allow 'describe topic *' --deny 'delete topic *'", 0)
	sh.Expect("acls create ada --allow 'all topic *'", 0)
	sh.Expect("doctor -o json", 1, `"name": "acls", "state": "passed"`)
	sh.Expect("acls create * --allow 'all topic *'", 0)
	sh.Expect("acls create ANONYMOUS --allow 'alter cluster'", 0)
	sh.Expect("doctor", 1, `User:* has the ACL "allow all topic *"`, `User:ANONYMOUS has the ACL "allow alter cluster"`)

	sh.Expect("topics create orders -c retention.ms=7654321", 0)
	file := filepath.Join(t.TempDir(), "report.tar.gz")
	sh.Expect("doctor --report '"+file+"'", 0)
	if topics := readReport(t, file)["topics.json"]; !strings.Contains(topics, "orders") || !strings.Contains(topics, "7654321") {
		t.Errorf("topics.json has %q", topics)
	}
}

func TestProblemNamesAllItsBrokers(t *testing.T) {
	clustertest.Play(t, testcluster.Options{Brokers: 3}, func(s *clustertest.Site) {
		for _, p := range s.Processes() {
			p.Broker().SetProblems("test", []declare.Problem{
				{Kind: declare.CertificateExpiring, Message: []string{"expires today", "expires soon"}[p.Node%2]},
				{Kind: declare.MirrorBehind, Message: "behind"},
			})
		}
		expectOnSite(s, "status", 0, "Warning: brokers 1, 3: expires soon Warning: broker 2: expires today Warning: behind", "!cluster 0")
		expectOnSite(s, "doctor", 1, "- brokers 1, 3: expires soon - broker 2: expires today - behind Risk")
	})
}
