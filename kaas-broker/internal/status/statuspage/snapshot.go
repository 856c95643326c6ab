package statuspage

import (
	"cmp"
	"net/url"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// snapshot is the whole cluster at one moment. Viewers share it, and it never changes.
type snapshot struct {
	overview *overview
	topics   *table[topicRow]
	groups   *table[groupRow]
	moves    *table[Move]
	mirrors  *table[MirrorTopic]

	partitions map[string][]partitionRow // by topic and index
	unread     map[string]lagSum         // see unreadLag
	byGroup    map[string]Group
	metadata   Metadata

	topicAt map[string]int   // the position in topics.rows and in metadata.Topics
	groupAt map[string]int   // the position in groups.rows
	readers map[string][]int // by topic, the positions of its groups
}

type topicRow struct {
	Name       string  `json:"name"`
	Partitions int     `json:"partitions"`
	Leaderless int     `json:"leaderless"`
	Bytes      int64   `json:"bytes"`
	Partial    bool    `json:"partial"` // no broker reported some of its partitions
	Records    float64 `json:"records"`
	BytesIn    Series  `json:"bytes_in"`
	BytesOut   float64 `json:"bytes_out"`
	Remote
}

type partitionRow struct {
	Partition int32  `json:"partition"`
	Leader    int32  `json:"leader"`
	Volume    string `json:"volume"`
	Reported  bool   `json:"reported"` // false: the fields below are unknown
	Start     int64  `json:"start"`
	End       int64  `json:"end"`
	Bytes     int64  `json:"bytes"`
	Remote

	Records      *float64 `json:"records"`       // a second; nil if unknown
	RecordsShare float64  `json:"records_share"` // of the topic's known rates, from 0 to 1
}

type groupRow struct {
	Name        string `json:"name"`
	Type        string `json:"type"`
	State       string `json:"state"`
	Members     int    `json:"members"`
	Coordinator int32  `json:"coordinator"`
	Partitions  int    `json:"partitions"`
	Lag         int64  `json:"lag"`
	Partial     bool   `json:"partial"` // the lag of some partitions is unknown

	DeadLetters DeadLetters `json:"dead_letters,omitzero"`
	Streams     Streams     `json:"streams,omitzero"`
	Missed      int64       `json:"missed"`
}

func newSnapshot(c *cluster) *snapshot {
	s := &snapshot{
		overview: c.overview(), partitions: c.partitions(), unread: map[string]lagSum{}, byGroup: map[string]Group{}, metadata: c.Metadata,
		topicAt: map[string]int{}, groupAt: map[string]int{}, readers: map[string][]int{},
	}
	topics, unreported := make([]topicRow, len(c.Topics)), 0
	for i, t := range c.Topics {
		topics[i] = s.topicRow(t.Name, c.history.Topics[t.Name])
		s.topicAt[t.Name] = i
		s.overview.Bytes += topics[i].Bytes
		s.overview.add(topics[i].Remote)
		s.unread[t.Name] = s.unreadLag(t.Name)
		unreported += s.unread[t.Name].unreported
	}
	s.overview.Gaps, s.overview.Partial = c.gaps(unreported)
	var groups []groupRow
	for _, p := range c.orderedParts() {
		for _, g := range p.Groups {
			// While a slot moves, two brokers may report its groups.
			if _, seen := s.byGroup[g.Name]; !seen {
				s.byGroup[g.Name] = g
				s.groupAt[g.Name] = len(groups)
				read := g.topics()
				for _, topic := range read {
					s.readers[topic] = append(s.readers[topic], len(groups))
				}
				groups = append(groups, groupRowOf(g, p.Node, s.lagOf(g, read)))
			}
		}
		s.overview.Groups += p.OmittedGroups
	}
	s.overview.Groups += len(groups)
	controller := cmp.Or(c.parts[c.controller()], &Part{})
	s.topics, s.groups, s.moves = newTable(topicColumns, topics), newTable(groupColumns, groups), newTable(moveColumns, controller.Moves)
	s.mirrors, s.overview.MirrorTopics = newTable(mirrorColumns, controller.MirrorTopics), len(controller.MirrorTopics)
	s.overview.Backups = controller.Backups
	return s
}

// partitions joins the metadata with the leaders' reports. While a partition moves, two brokers may
// report it, and the higher end offset is the newer one.
func (c *cluster) partitions() map[string][]partitionRow {
	all := make(map[string][]partitionRow, len(c.Topics))
	for _, t := range c.Topics {
		rows := make([]partitionRow, len(t.Partitions))
		for i, p := range t.Partitions {
			rows[i] = partitionRow{Partition: int32(i), Leader: p.Leader, Volume: p.Volume}
		}
		all[t.Name] = rows
	}
	for _, p := range c.orderedParts() {
		for topic, logs := range p.Logs {
			for _, log := range logs {
				if row := partitionAt(all[topic], log.Partition); row != nil && log.End >= row.End {
					row.Reported, row.Start, row.End, row.Bytes, row.Remote = true, log.Start, log.End, log.Bytes, log.Remote
					row.Records = log.Records
				}
			}
		}
	}
	for _, rows := range all {
		setRecordsShares(rows)
	}
	return all
}

func setRecordsShares(rows []partitionRow) {
	var total float64
	for _, row := range rows {
		if row.Records != nil {
			total += *row.Records
		}
	}
	for i, row := range rows {
		if row.Records != nil && total > 0 {
			rows[i].RecordsShare = *row.Records / total
		}
	}
}

// partitionAt returns nil for a partition that the local metadata does not have yet.
func partitionAt(rows []partitionRow, index int32) *partitionRow {
	if index < 0 || int(index) >= len(rows) {
		return nil
	}
	return &rows[index]
}

func (s *snapshot) topicRow(name string, rates TopicRates) topicRow {
	row := topicRow{Name: name, Partitions: len(s.partitions[name]), Records: rates.Records, BytesIn: rates.BytesIn, BytesOut: rates.BytesOut}
	for _, p := range s.partitions[name] {
		row.Bytes += p.Bytes
		row.add(p.Remote)
		row.Partial = row.Partial || !p.Reported
		if p.Leader == assignment.NoBroker {
			row.Leaderless++
		}
	}
	return row
}

func groupRowOf(g Group, coordinator int32, sum lagSum) groupRow {
	return groupRow{
		Name: g.Name, Type: g.Type, State: g.State, Members: g.Members, Coordinator: coordinator, DeadLetters: g.DeadLetters, Streams: g.Streams,
		Partitions: sum.partitions, Lag: sum.lag, Missed: sum.missed, Partial: sum.unreported > 0,
	}
}

// group finds the group of a query by its id, or by the name that the page shows for it. One that
// does not exist has only a name.
func (s *snapshot) group(q url.Values) Group {
	name := q.Get("group")
	for _, candidate := range []string{name, displayName(name)} {
		if g, found := s.byGroup[candidate]; found {
			return g
		}
	}
	return Group{Name: name}
}

// groupHeading returns nil for a group that does not exist.
func (s *snapshot) groupHeading(name string) *groupRow {
	if i, found := s.groupAt[name]; found {
		return &s.groups.rows[i]
	}
	return nil
}

// readerRows lists the groups that read a topic, with their lag in that topic.
func (s *snapshot) readerRows(topic string) []groupRow {
	var rows []groupRow
	for _, i := range s.readers[topic] {
		whole := &s.groups.rows[i]
		g := s.byGroup[whole.Name]
		rows = append(rows, groupRowOf(g, whole.Coordinator, s.lagOf(g, []string{topic})))
	}
	return rows
}
