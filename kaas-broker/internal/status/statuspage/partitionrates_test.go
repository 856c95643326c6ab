package statuspage

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestHotPartitionIsShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(3, topic("orders", 0, 1, 1, 2, 2, 2))
		for index, p := range c.Topics[0].Partitions {
			part := &c.brokers[p.Leader].part
			part.Logs = map[string][]Log{"orders": append(part.Logs["orders"], Log{Partition: int32(index)})}
		}
		end := func(ends map[int32]int64) {
			for _, b := range c.brokers {
				b.setEnds("orders", ends)
			}
		}
		end(map[int32]int64{0: 1000, 1: 1000, 2: 1000, 4: 1000})
		c.start(t)
		// Partition 3 has just moved to its leader, 4 was recreated, and 5 was never measured.
		end(map[int32]int64{0: 1050, 1: 1000, 2: 1450, 3: 1000, 4: 1})
		time.Sleep(sampleInterval + time.Millisecond)
		var shown []string
		for _, row := range get[tablePage[partitionRow]](t, c.brokers[0], "partitions?topic=orders&sort=-records").Rows {
			text := fmt.Sprint(row.Partition, ": unknown")
			if row.Records != nil {
				text = fmt.Sprint(row.Partition, ": ", *row.Records, " ", row.RecordsShare)
			}
			shown = append(shown, text)
		}
		equal(t, "rates", shown, []string{"2: 90 0.9", "0: 10 0.1", "1: 0 0", "3: unknown", "4: unknown", "5: unknown"})
	})
}
