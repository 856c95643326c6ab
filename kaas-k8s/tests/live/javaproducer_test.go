package live

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// startJavaProducer writes to a topic every 10 ms with Java's defaults, and with the JVM's own DNS
// cache. end returns the longest time for which a partition got no acknowledgement.
func (n *namespace) startJavaProducer(topic string) (end func() time.Duration) {
	n.t.Helper()
	events, err := os.Create(n.tempFile(nil))
	if err != nil {
		n.t.Fatal(err)
	}
	defer events.Close()
	defaults := n.tempFile([]byte("retries=2147483647\n")) // the tool sets 0
	java := exec.CommandContext(n.t.Context(), "java", javaArguments("org.apache.kafka.tools.VerifiableProducer", "--topic", topic,
		"--bootstrap-server", n.bootstrap(), "--throughput", "100", "--repeating-keys", "30", "--producer.config", defaults)...)
	java.Stdout = events
	if err := java.Start(); err != nil {
		n.t.Fatal(err)
	}
	const acknowledged = "producer_send_success"
	n.eventually("Java produces", func() bool { return strings.Count(read(n.t, events.Name()), acknowledged) > 300 })
	return func() (longest time.Duration) {
		if err := java.Process.Signal(syscall.SIGTERM); err != nil { // it flushes first
			n.t.Fatal(err)
		}
		_ = java.Wait()
		last := map[int32]int64{}
		for line := range strings.Lines(read(n.t, events.Name())) {
			var event struct {
				Name      string `json:"name"`
				Timestamp int64  `json:"timestamp"`
				Partition int32  `json:"partition"`
			}
			_ = json.Unmarshal([]byte(line), &event) // other lines are warnings
			switch event.Name {
			case "producer_send_error":
				n.t.Fatalf("Java's application got an error: %s", line)
			case acknowledged:
				if before, found := last[event.Partition]; found {
					longest = max(longest, time.Duration(event.Timestamp-before)*time.Millisecond)
				}
				last[event.Partition] = event.Timestamp
			}
		}
		return longest
	}
}
