package statuspage

import (
	"cmp"
	"fmt"
	"strings"
)

var topicColumns = columns[topicRow]{
	text:     func(r topicRow) string { return r.Name },
	tiebreak: by(func(r topicRow) string { return r.Name }),
	orders: map[string]func(a, b topicRow) int{
		"name":       by(func(r topicRow) string { return r.Name }),
		"partitions": by(func(r topicRow) int { return r.Partitions }),
		"bytes":      by(func(r topicRow) int64 { return r.Bytes }),
		"records":    by(func(r topicRow) float64 { return r.Records }),
		"bytes_in":   by(func(r topicRow) float64 { return r.BytesIn.last() }),
		"bytes_out":  by(func(r topicRow) float64 { return r.BytesOut }),
	},
}

var partitionColumns = columns[partitionRow]{
	text:     func(r partitionRow) string { return fmt.Sprint(r.Partition, " ", r.Volume) },
	tiebreak: by(func(r partitionRow) int32 { return r.Partition }),
	orders: map[string]func(a, b partitionRow) int{
		"partition": by(func(r partitionRow) int32 { return r.Partition }),
		"leader":    by(func(r partitionRow) int32 { return r.Leader }),
		"volume":    by(func(r partitionRow) string { return r.Volume }),
		"start":     by(func(r partitionRow) int64 { return r.Start }),
		"end":       by(func(r partitionRow) int64 { return r.End }),
		"bytes":     by(func(r partitionRow) int64 { return r.Bytes }),
		"records":   by(func(r partitionRow) float64 { return r.RecordsShare }),
	},
}

var groupColumns = columns[groupRow]{
	text:     func(r groupRow) string { return r.Name },
	tiebreak: by(func(r groupRow) string { return r.Name }),
	orders: map[string]func(a, b groupRow) int{
		"name":    by(func(r groupRow) string { return r.Name }),
		"type":    by(func(r groupRow) string { return r.Type }),
		"state":   by(func(r groupRow) string { return r.State }),
		"members": by(func(r groupRow) int { return r.Members }),
		"lag":     by(func(r groupRow) int64 { return r.Lag }),
	},
}

var memberColumns = columns[memberRow]{
	text:     func(r memberRow) string { return r.ID + " " + r.Instance + " " + r.Client + " " + r.Tasks.Process },
	tiebreak: by(func(r memberRow) string { return r.ID }),
	orders: map[string]func(a, b memberRow) int{
		"id":         by(func(r memberRow) string { return r.ID }),
		"epoch":      by(func(r memberRow) int32 { return r.Epoch }),
		"partitions": by(func(r memberRow) int { return r.Partitions }),
		"lag":        by(func(r memberRow) int64 { return r.Lag }),
	},
}

func compareOffsetRows(a, b offsetRow) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

var offsetColumns = columns[offsetRow]{
	text:     func(r offsetRow) string { return fmt.Sprint(r.Topic, "-", r.Partition, " ", r.Member, " ", r.Client) },
	tiebreak: compareOffsetRows,
	orders: map[string]func(a, b offsetRow) int{
		"partition": compareOffsetRows,
		"committed": by(func(r offsetRow) int64 { return r.Committed }),
		"end":       by(func(r offsetRow) int64 { return r.End }),
		"lag":       by(func(r offsetRow) int64 { return r.Lag }),
	},
}

var moveColumns = columns[Move]{
	text:     func(r Move) string { return r.Reason + " " + strings.Join(r.Examples, " ") },
	tiebreak: func(a, b Move) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.From, b.From)) },
	orders: map[string]func(a, b Move) int{
		"time":       func(a, b Move) int { return a.Time.Compare(b.Time) },
		"partitions": by(func(r Move) int { return r.Partitions }),
	},
}
