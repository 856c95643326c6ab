package api

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/fetchsession"
)

// unpark adds rows for the session's parked partitions that have changed, or for all.
func (c *fetchCall) unpark(all bool) {
	c.parked = c.session.Unpark(all)
	count := len(c.session.Wanted())
	c.rows = slices.Grow(c.rows, count-len(c.rows))[:count]
}

func (c *fetchCall) unparkAll() (added bool) {
	added = c.parked > 0
	if added {
		c.unpark(true)
	}
	return added
}

func (c *fetchCall) logAtEnd(i int) fetchsession.Log {
	if row := &c.rows[i]; row.partition != nil && row.stillAtEnd(c.session.Wanted()[i].Offset) {
		return row.partition
	}
	return nil
}

// sessionRequest is what the session cache needs to know of a request. Clients below v7 know no
// sessions.
func sessionRequest(request *kmsg.FetchRequest) fetchsession.Request {
	session := fetchsession.Request{ID: request.SessionID, Epoch: request.SessionEpoch, ByID: request.Version >= fetchByID}
	if request.Version < fetchWithSessions {
		session.ID, session.Epoch = fetchsession.NoSession, -1
	}
	count := 0
	for t := range request.Topics {
		count += len(request.Topics[t].Partitions)
	}
	session.Wanted = make([]fetchsession.Wanted, 0, count)
	for t := range request.Topics {
		topic := &request.Topics[t]
		for i := range topic.Partitions {
			session.Wanted = append(session.Wanted, wantedOf(request.Version, topic, &topic.Partitions[i]))
		}
	}
	if mayRepeat(request) {
		session.Wanted = eachOnce(session.Wanted)
	}
	for _, topic := range request.ForgottenTopics {
		for _, partition := range topic.Partitions {
			session.Forgotten = append(session.Forgotten, fetchsession.Key{Topic: topic.Topic, TopicID: topic.TopicID, Partition: partition})
		}
	}
	return session
}

// mayRepeat is false if each topic is named once, with its partitions in order. That is much cheaper to
// check than all pairs of topic and partition.
func mayRepeat(request *kmsg.FetchRequest) bool {
	topics := make(map[fetchsession.Key]struct{}, len(request.Topics))
	for t := range request.Topics {
		topic := &request.Topics[t]
		topics[fetchsession.Key{Topic: topic.Topic, TopicID: topic.TopicID}] = struct{}{}
		for i := 1; i < len(topic.Partitions); i++ {
			if topic.Partitions[i].Partition <= topic.Partitions[i-1].Partition {
				return true
			}
		}
	}
	return len(topics) < len(request.Topics)
}

// fewWanted is how many partitions are compared with one another rather than put into a map, which
// costs an allocation.
const fewWanted = 16

// eachOnce keeps the last mention of each partition, in the place of its first, as Kafka does.
func eachOnce(wanted []fetchsession.Wanted) []fetchsession.Wanted {
	var places map[fetchsession.Key]int
	if len(wanted) > fewWanted {
		places = make(map[fetchsession.Key]int, len(wanted))
	}
	kept := wanted[:0]
	for i := range wanted {
		place, again := placeOf(kept, places, wanted[i].Key)
		if again {
			kept[place] = wanted[i]
			continue
		}
		if places != nil {
			places[wanted[i].Key] = len(kept)
		}
		kept = append(kept, wanted[i])
	}
	return kept
}

func placeOf(kept []fetchsession.Wanted, places map[fetchsession.Key]int, key fetchsession.Key) (place int, found bool) {
	if places != nil {
		place, found = places[key]
		return place, found
	}
	for i := range kept {
		if kept[i].Key == key {
			return i, true
		}
	}
	return 0, false
}

// wantedOf reads the epochs only in the versions that have them.
func wantedOf(version int16, topic *kmsg.FetchRequestTopic, partition *kmsg.FetchRequestTopicPartition) fetchsession.Wanted {
	wanted := fetchsession.Wanted{
		Key:         fetchsession.Key{Topic: topic.Topic, TopicID: topic.TopicID, Partition: partition.Partition},
		Offset:      partition.FetchOffset,
		MaxBytes:    partition.PartitionMaxBytes,
		LeaderEpoch: -1,
		LastEpoch:   -1,
	}
	if version >= fetchWithEpoch {
		wanted.LeaderEpoch = partition.CurrentLeaderEpoch
	}
	if version >= fetchWithLastEpoch {
		wanted.LastEpoch = partition.LastFetchedEpoch
	}
	return wanted
}
