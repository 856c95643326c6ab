package doctor

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

// readyCluster passes every check. Broker 0 is the active controller.
func readyCluster() *admin.Survey {
	var s admin.Survey
	for id := range int32(2) {
		s.Brokers = append(s.Brokers, admin.BrokerSurvey{ID: id, Sent: noon, Received: noon, Checkup: &adminapi.Checkup{
			Time: noon, Uptime: time.Hour, LastScrape: noon, HealthOnNetwork: true, LogLevel: "info",
			Machine:   adminapi.Machine{BootID: strconv.Itoa(int(id)), MemoryLimit: 1 << 30, MemoryUsed: 1 << 28, FileLimit: 9000, FilesNeeded: 2000},
			Listeners: []adminapi.Listener{{Name: "APPS", Encrypts: true, Authenticates: true}, {Loopback: true, AdvertisesLoopback: true, Authenticates: true}},
			Producers: []adminapi.Producer{{Trait: adminapi.Writes, ClientID: "shop", Topic: "orders"}},

			Mounts: []adminapi.Mount{{Volume: "default"}}, Volumes: []adminapi.VolumeSpace{{Name: "default", FreeBytes: 50, TotalBytes: 100}},
			OpenACLs: []auth.Rule{}, OwnClusterVolume: true, Authorizer: true, SoftDelete: time.Hour,
		}})
	}
	s.Brokers[0].Checkup.LastBackup = new(noon.Add(-25 * time.Hour))
	return &s
}

func TestEachCheckFindsOnlyItsFault(t *testing.T) {
	type checkup = adminapi.Checkup
	var s *admin.Survey
	producer := func(trait adminapi.ProducerTrait) func(*checkup) {
		return func(b *checkup) {
			b.Producers = []adminapi.Producer{{Trait: trait, ClientID: "a\nb", Topic: "t", BatchSize: 262144}}
		}
	}
	reported := func(kind declare.ProblemKind) func(*checkup) {
		return func(*checkup) { s.Status.Reported = []declare.Problem{{Kind: kind, Message: "odd"}} }
	}
	untested := Names()
	for _, c := range []struct {
		check, detail string // no check: there is no finding
		change        func(*checkup)
	}{
		{"", "", func(*checkup) {}},
		{"file-system", "in memory", func(b *checkup) { b.InMemory = true }},
		{"file-system", "/d is on cifs: why", func(b *checkup) { b.Mounts = []adminapi.Mount{{Path: "/d", Type: "cifs", Concerns: []string{"why"}}} }},
		{"unsafe-storage", "broker 0: ", func(b *checkup) { b.AllowUnsafe = true }},
		{"space", "odd", reported(declare.VolumeAlmostFull)},
		{"space", "95% full", func(b *checkup) {
			b.ClusterVolume = &adminapi.VolumeSpace{Name: "default", FreeBytes: 5, TotalBytes: 100}
		}},
		{"cluster-volume", "shares", func(b *checkup) { b.OwnClusterVolume = false }},
		{"flush", "by default", func(b *checkup) { b.Unsynced.Default = true }},
		{"flush", "in topic logs", func(b *checkup) { b.Unsynced.Topics = []string{"logs"} }},
		{"auto-create", "true", func(b *checkup) { b.AutoCreate = true }},
		{"soft-delete", "is 0", func(b *checkup) { b.SoftDelete = 0 }},
		{"flush", "may not describe", func(b *checkup) { b.Unsynced.Topics = []string{""} }},
		{"acks", `"a\nb"`, producer(adminapi.NoAcks)},
		{"idempotence", "topic t", producer(adminapi.NotIdempotent)},
		{"batch-size", "batch.size=262144", producer(adminapi.SmallBatches)},
		{"quotas", "no producer_byte_rate", func(b *checkup) {
			producer(adminapi.Writes)(b)
			b.Producers = append(b.Producers, adminapi.Producer{Trait: adminapi.NoQuota})
		}},
		{"quotas", `applies to "User:ada"`, func(b *checkup) { // another user has this client id on broker 1
			b.Producers[0].Principal = "User:ada"
			b.Producers = append(b.Producers, adminapi.Producer{Trait: adminapi.NoQuota, Principal: "User:ada"})
		}},
		{"", "", producer(adminapi.Writes)},
		{"", "", producer(adminapi.NoQuota)}, // only one client writes
		{"encryption", "APPS", func(b *checkup) { b.Listeners[0].Encrypts = false }},
		{"authentication", "APPS", func(b *checkup) { b.Listeners[0].Authenticates = false }},
		{"acls", "no authorizer", func(b *checkup) { b.Authorizer = false }},
		{"acls", "allow.everyone", func(b *checkup) { b.AllowUnruled = true }},
		{"acls", "ANONYMOUS", func(b *checkup) { b.AnonymousSuperUser = true }},
		{"key-files", "peer.1.key", func(b *checkup) { b.ExposedFiles = []string{"peer.1.key"} }},
		{"audit-log", "level", func(b *checkup) { b.LogLevel = "warn" }},
		{"backup", "same file system", func(b *checkup) { b.LastBackup, b.LastBackupElsewhere = new(noon), new(time.Time) }},
		{"backup", "never", func(b *checkup) { b.LastBackup = new(time.Time) }},
		{"backup", "2029-12-31T09", func(b *checkup) { b.LastBackup = new(noon.Add(-27 * time.Hour)) }},
		{"remote-delete-delay", "week", func(b *checkup) { b.Tiered = true }},
		{"", "", func(b *checkup) { b.Tiered, b.RemoteDeleteDelay = true, 37*24*time.Hour }},
		{"metrics", "5 minutes", func(b *checkup) { b.LastScrape = noon.Add(-time.Hour) }},
		{"metrics", "5 minutes", func(b *checkup) { b.LastScrape = time.Time{} }},
		{"metrics", "loopback", func(b *checkup) { b.LastScrape, b.Uptime, b.HealthOnNetwork = time.Time{}, 0, false }},
		{"problems", "odd", reported(declare.SettingsDiffer)},
		{"problems", "no answer", func(*checkup) { s.Status.Problems = []string{"no answer"} }},
		{"addresses", "APPS", func(b *checkup) { b.Listeners[0].AdvertisesLoopback = true }},
		{"brokers", "only one", func(*checkup) { s.Brokers = s.Brokers[:1] }},
		{"brokers", "broker 1: on the same machine as broker 0", func(b *checkup) { b.Machine.BootID = "1" }},
		{"memory", "900 of 1024 MiB", func(b *checkup) { b.Machine.MemoryUsed = 900 << 20 }},
		{"cpu-limit", "limit", func(b *checkup) { b.Machine.CPULimit = 0.05 }},
		{"open-files", "1024", func(b *checkup) { b.Machine.FileLimit = 1024 }},
		{"clocks", "broker 1: the clock is at least 2s ahead", func(b *checkup) { b.Time = noon.Add(-2 * time.Second) }},
		{"", "", func(b *checkup) { b.Time, s.Brokers[0].Received = noon.Add(2*time.Second), noon.Add(3*time.Second) }},
	} {
		t.Run(c.check+" "+c.detail, func(t *testing.T) {
			s = readyCluster()
			c.change(s.Brokers[0].Checkup)
			result := Examine(s, nil)
			for _, r := range result.Checks {
				found := r.State == Failed && strings.Contains(r.Details[0], c.detail) && r.Risk != "" && r.Remedy != ""
				if r.Name == c.check && !found || r.Name != c.check && r.State != Passed {
					t.Errorf("got %+v", r)
				}
			}
			if result.OK != (c.check == "") || !Examine(s, []string{c.check}).OK {
				t.Errorf("OK is %t, and %t once the finding is accepted", result.OK, Examine(s, []string{c.check}).OK)
			}
		})
		untested = slices.DeleteFunc(untested, func(name string) bool { return name == c.check })
	}
	if len(untested) > 0 {
		t.Errorf("no case for %q", untested)
	}
}

func TestNoCheckPassesForABrokerThatHasNotAnswered(t *testing.T) {
	s := readyCluster()
	s.Brokers[0] = admin.BrokerSurvey{Err: errors.New("why")}
	for _, survey := range []*admin.Survey{s, {}} {
		result := Examine(survey, nil)
		for _, r := range result.Checks {
			if result.OK || r.State != Unchecked || len(r.Unknown) == 0 {
				t.Errorf("got %+v", r)
			}
		}
	}
}

func TestChecksOfDirectoriesDoNotPassWhileAVolumeHangs(t *testing.T) {
	s := readyCluster()
	s.Brokers[0].Checkup.FilesError = "timeout"
	for _, r := range Examine(s, nil).Checks {
		if want := r.Name == "cluster-volume" || r.Name == "key-files"; (r.State == Unchecked) != want {
			t.Errorf("got %+v", r)
		}
	}
}

func TestRedact(t *testing.T) {
	for text, want := range map[string]string{
		"volume default (/data) is 91% full":       "",
		"the store has no ownership token: why":    "",
		"PLAINTEXT://[::1]:9092,SASL_SSL://h:9093": "",
		"file:///mnt/remote":                       "",
		"docs/runbook.md#kaasbackupold":            "",

		"s3://bucket/prefix?endpoint=http://h&k=S":    "s3://bucket/prefix?(hidden)",
		"open rest:https://ada:S@h:8000/S failed":     "open rest:https://(hidden)@h:8000/(hidden) failed",
		"redis://:S/S#S@h/1":                          "redis://(hidden)",
		"https://h/keys?user=a@b&sig=S":               "https://(hidden)",
		`x.PlainLoginModule required user_ada="S S";`: "x.PlainLoginModule (hidden)",
		"mount: user=ada,password=S,S":                "mount: user=ada,password=(hidden)",
		"AWS_SECRET_ACCESS_KEY=S":                     "AWS_SECRET_ACCESS_KEY=(hidden)",
		`401: {"access_token": "S"}`:                  `401: {"access_token":(hidden)`,
		"Authorization: Bearer S":                     "Authorization: Bearer (hidden)",
		"-----BEGIN EC PRIVATE KEY-----\nS\nS":        "-----BEGIN EC PRIVATE KEY-----(hidden)",
	} {
		if want == "" {
			want = text
		}
		if got := redactQuoted("a " + strconv.Quote(text) + " b"); got != "a "+strconv.Quote(want)+" b" {
			t.Errorf("%q becomes %s, want %q", text, got, want)
		}
	}
}
