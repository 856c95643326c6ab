package cli_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/doctor"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster/clustertest"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func TestDoctorOnASingleBroker(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b, _ := serve(t, nil, config.Input{Args: []string{"--data-dir", dir}})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Await("topics create logs -c flush.messages=100 --if-not-exists", 0)
	client, err := kgo.NewClient(kgo.SeedBrokers(sh.Address), kgo.ClientID("odd\n\x1b[2J"), kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	must.Succeed(t, err)
	defer client.Close()
	must.Succeed(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "logs"}).FirstErr())

	sh.Await("status", 0, "No problems.")
	sh.Await("doctor", 1, "Finding: authentication - broker 0: listener PLAINTEXT admits clients without credentials Risk: ",
		"Remedy: ", "docs/operate/backup.md", "never been backed up", "only one broker", "Finding: cluster-volume", "in topic logs",
		`client id "odd\n\x1b[2J", topic logs: it is not idempotent`, "!Finding: acks",
		"!\x1b", "!SASL_PLAINTEXT admits", "!Finding: key-files", "!Finding: problems")
	sh.Expect("doctor -o json --accept backup", 1, `"ok": false`, `"name": "backup", "state": "accepted"`, `"name": "acls", "state": "failed"`)
	sh.Expect("doctor --accept "+strings.Join(doctor.Names(), ","), 0, "Accepted: ", "0 failed", "!Finding")
	sh.Expect("doctor --accept bakup", 2, `no check "bakup" (did you mean backup?)`)
	sh.Expect("doctor --accept everything", 2, "want file-system, ")

	if runtime.GOOS != "windows" {
		key := filepath.Join(dir, "__cluster", "peer.00000009.key")
		must.Succeed(t, errors.Join(os.WriteFile(key, nil, 0o600), os.Chmod(key, 0o644), os.Chmod(filepath.Dir(key), 0o755)))
		sh.Expect("doctor", 1, "every user may read peer.00000009.key")
	}
}

func TestDoctorWantsAQuotaThatLimitsProducers(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Expect("produce -t logs hello", 0)
	client, err := kgo.NewClient(kgo.SeedBrokers(sh.Address), kgo.ClientID("second"))
	must.Succeed(t, err)
	defer client.Close()
	must.Succeed(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "logs"}).FirstErr())
	sh.Await("doctor", 1, "Finding: quotas")

	sh.Expect("quotas set --ip 127.0.0.9 connection_creation_rate=100", 0)
	sh.Expect("quotas set --user ada request_percentage=50", 0)
	sh.Expect("doctor", 1, "Finding: quotas", "!Finding: cluster-volume") // it has no volume
	sh.Expect("quotas set --user ada producer_byte_rate=1000000", 0)
	sh.Expect("doctor", 1, `client id "second", topic logs: no producer_byte_rate`)
	sh.Expect("quotas set --client-id second producer_byte_rate=1000000", 0)
	sh.Expect("doctor", 1, "Finding: quotas", `!"second"`)
	const remedy = "quotas set --default user producer_byte_rate=50MB consumer_byte_rate=100MB"
	sh.Expect("doctor", 1, remedy)
	sh.Expect(remedy, 0)
	sh.Expect("doctor", 1, "!Finding: quotas")
}

func TestDoctorTellsUsersWithOneClientIDApart(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{})
	sh, ada := clitest.NewShell(t, b.Addr("PLAINTEXT").String()), clitest.NewShell(t, b.Addr("SASL_PLAINTEXT").String())
	ada.Environ = append(ada.Environ, "KAAS_CLIENT_USERNAME=ada", "KAAS_CLIENT_PASSWORD=long-enough-password")
	sh.Expect("users add ada --password-file '"+write(t, "long-enough-password")+"'", 0)
	sh.Expect("quotas set --user ada producer_byte_rate=1000000", 0)
	sh.Expect("produce -t logs hello", 0)
	ada.Await("produce -t orders hello", 0)
	sh.Await("doctor", 1, "topic logs: no producer_byte_rate", "!topic orders")
	sh.Expect("doctor", 1, `applies to "User:ANONYMOUS"`, "!User:ada")
	sh.Expect("quotas set --user ANONYMOUS producer_byte_rate=1000000", 0)
	sh.Expect("doctor", 1, "!Finding: quotas")
}

func TestDoctorNeedsACLs(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{Args: []string{
		"--override", "authorizer.class.name=" + config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS",
	}})
	admin, ada := clitest.NewShell(t, b.Addr("PLAINTEXT").String()), clitest.NewShell(t, b.Addr("SASL_PLAINTEXT").String())
	ada.Environ = append(ada.Environ, "KAAS_CLIENT_USERNAME=ada", "KAAS_CLIENT_PASSWORD=long-enough-password")
	admin.Expect("users add ada --password-file '"+write(t, "long-enough-password")+"'", 0)
	admin.Expect("topics create payroll -c flush.messages=100", 0)
	admin.Expect("produce -t payroll hello", 0)
	report := func(code int, texts ...string) map[string]string {
		file := filepath.Join(t.TempDir(), "report.tar.gz")
		ada.Expect("doctor --report '"+file+"'", code, texts...)
		return readReport(t, file)
	}

	ada.Await("doctor", 1, "Not checked: broker 0: this user needs DescribeConfigs on the cluster", "Checks: 0 passed")
	ada.Expect("doctor --accept clocks", 1, "Accepted: clocks", "!, clocks")
	report(1, "needs DescribeConfigs", "no broker has contributed")
	admin.Expect("acls create ada --allow 'describe-configs cluster'", 0)
	ada.Await("doctor --accept memory,open-files", 1, "topics that this user may not describe", "0 not checked", "ANONYMOUS is a super user", "!payroll")
	if files := fmt.Sprint(report(0, "needs Alter on the cluster", "!no active controller")); strings.Contains(files, "payroll") ||
		strings.Contains(files, `"principal"`) || strings.Contains(files, "goroutines.txt") {
		t.Errorf("the report shows too much: %s", files)
	}
	admin.Expect("acls create ada --allow 'alter cluster'", 0)
	if report(0, "!Alter")["broker-0/goroutines.txt"] == "" {
		t.Error("the report has no goroutines")
	}
}

func TestReportHoldsNoSecret(t *testing.T) {
	const secret = "pl4nted"
	t.Setenv("AWS_SESSION_TOKEN", secret+"-environment")
	dir, args := t.TempDir(), []string{"--node-id", "0", "--peer-listener", "127.0.0.1:0"}
	for _, setting := range []string{
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512", "kaas.sasl.plaintext.mechanisms=PLAIN",
		`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_eve="` + secret + `-jaas";`,
		"ssl.key.password=" + secret + "-key-password",
		"delegation.token.secret.key=" + secret + "-token-key",
		"sasl.kerberos.kinit.cmd=kinit -w " + secret + "-ignored",
		"sasl.oauthbearer.jwks.endpoint.url=https://ada:" + secret + "@127.0.0.1:1/" + secret + "?sig=" + secret,
		"log.retention.hours=77", "listener.name.sasl_plaintext.connections.max.reauth.ms=7654321",
	} {
		args = append(args, "--override", setting)
	}
	metrics := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "target_info{tenant=%q} 1\nkaas_up{url=%q} 1\n", secret+"-resource", "s3://b?k="+secret)
	})
	var b *broker.Broker
	pprof.Do(t.Context(), pprof.Labels("tenant", secret+"-label"), func(context.Context) {
		b, _ = serveWith(t, broker.Options{Version: "v7.7.7", MetricsHandler: metrics}, config.Input{Args: append(args, "--data-dir", dir)})
	})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Environ = append(sh.Environ, "RESTIC_PASSWORD="+secret)
	sh.Expect("users add ada --password-file '"+write(t, secret+"-scram-password")+"'", 0)
	sh.Expect("produce -t orders "+secret+"-record", 0)
	b.SetProblems("test", []declare.Problem{{Message: "cannot open rest:https://ada:" + secret + "@backups/"}})

	file := filepath.Join(t.TempDir(), "report.tar.gz")
	sh.Expect("doctor --report '"+file+"'", 0, "Wrote", "!missing")
	files := readReport(t, file)
	for name, want := range map[string]string{
		"versions.txt": "v7.7.7", "status.json": "cannot open", "doctor.json": "cannot open", "broker-0/health.json": "cannot open",
		"broker-0/settings.json": `"77"`, "broker-0/metrics.txt": "kaas_up", "broker-0/heartbeats.json": "alive",
		"broker-0/mounts.json": "default", "broker-0/goroutines.txt": "(*Broker).Run", "broker-0/checkup.json": "orders",
		"broker-0/listener-settings.json": "7654321",
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s lacks %q:\n%s", name, want, files[name])
		}
	}
	if !strings.Contains(files["broker-0/settings.json"], "kaas.data.dir") {
		t.Error("the settings lack those of kaas")
	}
	secrets := []string{secret, hex.EncodeToString([]byte(secret)), base64.StdEncoding.EncodeToString([]byte(secret[:6]))}
	keys, _ := filepath.Glob(filepath.Join(dir, "__cluster", "peer.*.key"))
	key, err := os.ReadFile(keys[0])
	must.Succeed(t, err)
	secrets = append(secrets, string(key[len(key)/2:][:16]))
	for name, text := range files {
		for _, secret := range secrets {
			if at := strings.Index(text, secret); at >= 0 {
				t.Errorf("%s has a secret: %s", name, text[max(at-100, 0):min(at+100, len(text))])
			}
		}
	}
}

func TestReportFile(t *testing.T) {
	t.Parallel()
	b, stop := serve(t, nil, config.Input{})
	sh, dir := clitest.NewShell(t, b.Addr("PLAINTEXT").String()), t.TempDir()
	file := filepath.Join(dir, "report.tar.gz")
	sh.Expect("doctor -o json --report '"+file+"'", 0, `"missing": [`, "the metrics", "!heartbeats")
	before, err := os.Stat(file)
	must.Succeed(t, err)
	sh.Expect("doctor --report '"+file+"'", 1, "exists")
	sh.Expect("doctor --report '"+filepath.Join(dir, "no", "folder")+"'", 1)
	sh.Expect("doctor --report=", 2, "tar.gz")
	after, _ := os.Stat(file)
	if entries, _ := os.ReadDir(dir); len(entries) != 1 || !os.SameFile(before, after) || runtime.GOOS != "windows" && after.Mode() != 0o600 {
		t.Errorf("the folder has %v, and the report the mode %v", entries, after.Mode())
	}
	if piped := readReport(t, write(t, sh.Run("doctor --report -").Stdout)); piped["broker-0/settings.json"] == "" {
		t.Errorf("standard output has %v", piped)
	}

	stop()
	sh.Expect("doctor --timeout 200ms --report '"+file+"2'", 1, "no broker has contributed")
	if missing := readReport(t, file+"2")["missing.txt"]; !strings.Contains(missing, sh.Address) {
		t.Errorf("missing.txt has %q", missing)
	}
}

func TestDoctorBesideAFailedBroker(t *testing.T) {
	for name, c := range map[string]struct {
		fail   func(*testcluster.Process)
		before time.Duration
		// answers means that the broker itself is still in the report.
		answers bool
	}{
		"killed":            {fail: (*testcluster.Process).Kill},
		"frozen":            {fail: func(p *testcluster.Process) { p.Freeze(true) }},
		"frozen and fenced": {fail: func(p *testcluster.Process) { p.Freeze(true) }, before: 20 * time.Second},
		"its mount hangs":   {fail: func(p *testcluster.Process) { p.Mount(testcluster.Data).Hang(true) }, before: time.Minute, answers: true},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "report.tar.gz")
			clustertest.Play(t, testcluster.Options{Brokers: 3}, func(s *clustertest.Site) {
				controller := s.Controller()
				failed := s.Process(controller%3 + 1)
				c.fail(failed)
				defer failed.Freeze(false)
				defer failed.Mount(testcluster.Data).Hang(false)
				time.Sleep(c.before)
				output := s.Kaas("doctor --report " + file)
				files := readReport(t, file)
				for node := 1; node <= 3; node++ {
					if has := files[fmt.Sprintf("broker-%d/goroutines.txt", node)] != ""; has != (node != failed.Node || c.answers) {
						t.Errorf("the goroutines of broker %d are in the report: %t\n%s", node, has, output)
					}
				}
				if named := fmt.Sprintf("broker %d: the version", failed.Node); strings.Contains(files["missing.txt"], named) == c.answers {
					t.Errorf("missing.txt has:\n%s", files["missing.txt"])
				}
				if files[fmt.Sprintf("broker-%d/heartbeats.json", controller)] == "" || strings.Contains(files["doctor.json"], `"passed"`) != c.answers {
					t.Errorf("%s\n%s", output, files["doctor.json"])
				}
			})
		})
	}
}

// ignoreOperations makes a broker answer kaas's own operations as Apache Kafka does.
func ignoreOperations(api protocol.API) protocol.API {
	start := api.Start
	api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		if request, is := r.Message.(*kmsg.DescribeConfigsRequest); is {
			request.UnknownTags = kmsg.Tags{}
		}
		return start(ctx, r)
	}
	return api
}

func TestDoctorBesideAnOlderRelease(t *testing.T) {
	file := filepath.Join(t.TempDir(), "report.tar.gz")
	clustertest.Play(t, testcluster.Options{Brokers: 2, Adjust: func(p *testcluster.Process, o *broker.Options) {
		if p.Node == 2 {
			o.WrapAPI = ignoreOperations
		}
	}}, func(s *clustertest.Site) {
		s.Expect("doctor", "Not checked: broker 2: it runs Apache Kafka, or a release of kaas before v0.1.0")
		s.Expect("doctor", "broker 1: there is no authorizer")
		s.Kaas("doctor --report " + file)
		if files := readReport(t, file); files["broker-2/settings.json"] == "" || !strings.Contains(files["missing.txt"], "before v0.1.0") {
			t.Errorf("missing.txt has:\n%s", files["missing.txt"])
		}
	})
}

func TestDoctorNamesASlowProducer(t *testing.T) {
	clustertest.Play(t, testcluster.Options{Brokers: 1, Single: true}, func(s *clustertest.Site) {
		s.Kaas("topics create orders")
		defer s.Inject(s.Process(1).Mount(testcluster.Data).Delay(16 * time.Millisecond))()
		for id, pause := range map[string]time.Duration{"busy": 0, "trickle": 10 * time.Millisecond} {
			client := s.NewClient(kgo.ClientID(id), kgo.ProducerBatchMaxBytes(16384), kgo.ProducerBatchCompression(kgo.NoCompression()),
				kgo.ProducerLinger(0), kgo.MaxBufferedRecords(500))
			for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(pause) {
				client.Produce(s.T.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 1000)}, nil)
			}
			must.Succeed(s.T, client.Flush(s.T.Context()))
		}
		output, _ := s.Try("doctor --accept quotas")
		if !strings.Contains(output, `client id "busy", topic orders: full batches of 1`) || !strings.Contains(output, "batch.size=262144") ||
			strings.Contains(output, "trickle") {
			t.Error(output)
		}
	})
}

// readReport returns the files of an archive by name.
func readReport(t *testing.T, file string) map[string]string {
	t.Helper()
	archive, err := os.ReadFile(file)
	must.Succeed(t, err)
	unzipped, err := gzip.NewReader(bytes.NewReader(archive))
	must.Succeed(t, err)
	files := map[string]string{}
	for entries := tar.NewReader(unzipped); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		must.Succeed(t, err)
		text, err := io.ReadAll(entries)
		must.Succeed(t, err)
		files[strings.TrimPrefix(header.Name, "kaas-report/")] = string(text)
	}
}
