package tiering

import (
	"errors"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

func TestCopyOfTheVolumeDeletesNothing(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	original := startCluster(t, 1)
	all := original.startLoad().finish()
	dir := t.TempDir()
	original.Brokers[0].Freeze(t)
	harness.Command{Program: "cp", Arguments: []string{"-a", original.options.Dir + "/.", dir}}.Run(t)
	original.Brokers[0].Thaw(t)
	before := original.segments()

	clone := original.startOn(dir, 1)
	clone.startReader(offsets{}).expect(all)
	clone.deleteRecords(clone.offsets(logEnd))
	clone.startLoad().stop()
	harness.Eventually(t, timeout, func() error {
		response, err := http.Get(clone.Brokers[0].HealthURL(t) + "/healthz")
		must.Succeed(t, err)
		defer response.Body.Close()
		if report, _ := io.ReadAll(response.Body); !strings.Contains(string(report), "not_owner") {
			return errors.New(string(report))
		}
		return nil
	})
	clone.startLoad().stop()
	if after := original.segments(); !reflect.DeepEqual(after, before) {
		t.Errorf("the copy has changed the store from %v to %v", before, after)
	}
}

func TestLostVolumeIsRecovered(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	lost := startCluster(t, 1, "--override", "kaas.cluster.id=MkU3OEVBNTcwNTJENDM2Qg")
	lost.createTopic(topic + "-dlq") // SeaweedFS and S3 list the two topics in different orders
	harness.Command{Program: harness.Binary(t), Arguments: []string{"produce", "--topic", topic + "-dlq", "-b", lost.Bootstrap()}, Input: "record\n"}.Run(t)
	all := lost.startLoad().finish()
	ends := lost.offsets(logEnd)
	lost.Kill(t)

	c := lost.startOn(t.TempDir(), 1)
	c.Brokers[0].Stop(t)
	arguments := append([]string{"repair-volumes", "--recover-remote", "--data-dir", c.options.Dir}, c.options.Flags...)
	t.Log(harness.Command{Program: harness.Binary(t), Arguments: arguments, Timeout: timeout}.Run(t))
	c.Resume(t)
	if got := c.offsets(logEnd); got != ends {
		t.Fatalf("the logs end at %v, want %v", got, ends)
	}
	c.startReader(offsets{}).expect(all)
	c.startLoad().stop()
	recent := c.startReader(ends).wait()
	c.awaitOffload()
	for p := range all {
		all[p] = append(all[p], recent[p]...)
	}
	c.startReader(offsets{}).expect(all)
}
