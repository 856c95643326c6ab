package config_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

const systemEnable = "remote.log.storage.system.enable"

func TestRemoteStorage(t *testing.T) {
	c := load(t, []string{"--data-dir", "/data", "--remote-storage", "file:///data-cold"}, nil, "")
	want := config.RemoteStorage{
		URL: "file:///data-cold", CacheBytes: 128 << 20, TaskInterval: 30 * time.Second, Copiers: 10, CopyMaxAge: time.Hour,
		FetchMaxWait: 500 * time.Millisecond, ListOffsetsTimeout: 30 * time.Second,
	}
	if enabled, _ := c.Values.Lookup(systemEnable); c.RemoteStorage != want || !enabled.Bool() || len(c.Warnings) > 0 {
		t.Errorf("got %+v, enabled %v, warnings %v", c.RemoteStorage, enabled.Bool(), c.Warnings)
	}
	want.CopyBytesPerSecond = 1000
	if got := c.Values.Under(nil, map[string]string{"remote.log.manager.copy.max.bytes.per.second": "1000"}).RemoteStorage(); got != want {
		t.Errorf("with a dynamic rate limit: %+v", got)
	}
}

func TestEnablingWithoutAStoreOnlyWarns(t *testing.T) {
	c := load(t, nil, nil, systemEnable+"=true")
	if enabled, _ := c.Values.Lookup(systemEnable); len(c.Warnings) != 1 || enabled.Bool() {
		t.Errorf("warnings %v, enabled %v", c.Warnings, enabled.Bool())
	}
}

func TestInvalidRemoteStorage(t *testing.T) {
	for arguments, want := range map[string]string{
		"":                          "Value must be s3://",
		"/mnt/cold":                 "Value must be s3://",
		"s3://key:hunter2/x@bucket": "Value must be s3://",
		"s3://key:hunter2@bucket":   "AWS_ACCESS_KEY_ID",
		"file:///data/cold":         "outside the volumes",
		"s3://bucket --override " + systemEnable + "=false": "contradicting",
	} {
		_, err := config.Load(config.Input{Args: strings.Split("--data-dir /data --remote-storage "+arguments, " ")})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %q", arguments, err, want)
		}
	}
}
