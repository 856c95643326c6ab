package commandline

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// librdkafka also implements the partitioners of Java and of sarama.
func TestTombstonesLandBesideTheKeysOfKcat(t *testing.T) {
	kcat, b := harness.Find(t, "kcat"), brokertest.Start(t)
	var keys []string
	for i := range 200 {
		keys = append(keys, fmt.Sprint("ключ-", i*i), fmt.Sprint(i))
	}
	for flag, theirs := range map[string]string{
		"": "murmur2_random", "--partitioner librdkafka": "consistent_random", "--partitioner sarama": "fnv1a_random",
	} {
		b.CreateTopic(theirs, 7, nil)
		harness.Command{
			Program: kcat, Arguments: []string{"-b", b.Addr(), "-P", "-t", theirs, "-K", ":", "-X", "partitioner=" + theirs},
			Input: strings.Join(keys, ":value\n") + ":value\n",
		}.Run(t)
		sh := clitest.NewShell(t, b.Addr())
		sh.Stdin = strings.Join(keys, "\n")
		sh.Expect("produce --tombstone -t "+theirs+" "+flag, 0)
		read := sh.Run("consume -e --property print.partition=true --property print.key=true -t " + theirs).Stdout
		if values := strings.Count(read, "\tvalue\n"); values != len(keys) {
			t.Fatalf("%s: read %d values", theirs, values)
		}
		for line := range strings.Lines(read) {
			if place, isValue := strings.CutSuffix(line, "value\n"); isValue && !strings.Contains(read, place+"null\n") {
				t.Errorf("%s: no tombstone beside %q", theirs, place)
			}
		}
	}
}
