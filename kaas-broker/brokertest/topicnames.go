package brokertest

import (
	"context"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// withTopicNames calls use while the request has the names of the topics that it identifies by id.
func (b *Broker) withTopicNames(ctx context.Context, request kmsg.Request, use func()) {
	var added []*string
	visitTopics(reflect.ValueOf(request).Elem(), func(name *string, id [16]byte) {
		if *name == "" && id != [16]byte{} {
			*name, added = b.topicName(ctx, id), append(added, name)
		}
	})
	use()
	for _, name := range added {
		*name = ""
	}
}

// visitTopics finds the rows that have the fields Topic and TopicID, at any depth.
func visitTopics(row reflect.Value, visit func(name *string, id [16]byte)) {
	if name, id := row.FieldByName("Topic"), row.FieldByName("TopicID"); name.Kind() == reflect.String && id.IsValid() {
		visit(name.Addr().Interface().(*string), id.Interface().([16]byte))
		return
	}
	for _, rows := range row.Fields() {
		if listOfStructs(rows.Type()) {
			for i := range rows.Len() {
				visitTopics(rows.Index(i), visit)
			}
		}
	}
}

// topicName returns "" for an unknown id. A topic never changes its name, so the result is kept.
func (b *Broker) topicName(ctx context.Context, id [16]byte) string {
	if name, known := b.topicNames.Load(id); known {
		return name.(string)
	}
	request := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{TopicID: id}}}
	response := &kmsg.MetadataResponse{}
	r := b.running.Load()
	if r == nil || r.request(ctx, request, response) != nil || response.Topics[0].Topic == nil || *response.Topics[0].Topic == "" {
		return ""
	}
	b.topicNames.Store(id, *response.Topics[0].Topic)
	return *response.Topics[0].Topic
}
