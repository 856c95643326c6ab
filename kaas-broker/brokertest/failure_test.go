package brokertest

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestFailureAnswersWhatWasAsked(t *testing.T) {
	const code = 7
	topic := "orders"
	tests := map[string]struct {
		request kmsg.Request
		found   func(response kmsg.Response) bool
	}{
		"produce": {
			&kmsg.ProduceRequest{Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: 2, Records: []byte("r")}}}}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.ProduceResponse).Topics[0]
				return row.Topic == topic && row.Partitions[0].Partition == 2 && row.Partitions[0].ErrorCode == code
			},
		},
		"fetch with rows leaves the whole alone": {
			&kmsg.FetchRequest{Version: 13, Topics: []kmsg.FetchRequestTopic{{TopicID: [16]byte{1}, Partitions: []kmsg.FetchRequestTopicPartition{{Partition: 3}}}}},
			func(response kmsg.Response) bool {
				fetch := response.(*kmsg.FetchResponse)
				row := fetch.Topics[0]
				return fetch.ErrorCode == 0 && row.TopicID == [16]byte{1} && row.Partitions[0].Partition == 3 && row.Partitions[0].ErrorCode == code
			},
		},
		"fetch without rows": {
			&kmsg.FetchRequest{Version: 7},
			func(response kmsg.Response) bool { return response.(*kmsg.FetchResponse).ErrorCode == code },
		},
		"metadata": {
			&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.MetadataResponse).Topics[0]
				return *row.Topic == topic && row.ErrorCode == code
			},
		},
		"create topics": {
			&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 4}}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.CreateTopicsResponse).Topics[0]
				return row.Topic == topic && row.ErrorCode == code
			},
		},
		"delete topics by name": {
			&kmsg.DeleteTopicsRequest{TopicNames: []string{topic, "b"}},
			func(response kmsg.Response) bool {
				rows := response.(*kmsg.DeleteTopicsResponse).Topics
				return len(rows) == 2 && *rows[0].Topic == topic && *rows[1].Topic == "b" && rows[1].ErrorCode == code
			},
		},
		"describe configs": {
			&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: 2, ResourceName: topic, ConfigNames: []string{"a"}}}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.DescribeConfigsResponse).Resources[0]
				return row.ResourceType == 2 && row.ResourceName == topic && row.ErrorCode == code && len(row.Configs) == 0
			},
		},
		"create topics with configuration": {
			&kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "a"}}}}},
			func(response kmsg.Response) bool {
				return response.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode == code
			},
		},
		"add partitions to a transaction": {
			&kmsg.AddPartitionsToTxnRequest{Version: 3, Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{4, 5}}}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.AddPartitionsToTxnResponse).Topics[0]
				return row.Topic == topic && len(row.Partitions) == 2 && row.Partitions[1].Partition == 5 && row.Partitions[1].ErrorCode == code
			},
		},
		"offsets of a group": {
			&kmsg.OffsetFetchRequest{Version: 7, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{4}}}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.OffsetFetchResponse).Topics[0]
				return row.Topic == topic && row.Partitions[0].Partition == 4 && row.Partitions[0].ErrorCode == code
			},
		},
		"offsets of groups": {
			&kmsg.OffsetFetchRequest{Version: 9, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "g", Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: topic, Partitions: []int32{4}}}}}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.OffsetFetchResponse).Groups[0]
				return row.Group == "g" && row.ErrorCode == 0 && row.Topics[0].Partitions[0].Partition == 4 && row.Topics[0].Partitions[0].ErrorCode == code
			},
		},
		"describe groups": {
			&kmsg.DescribeGroupsRequest{Groups: []string{"g"}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.DescribeGroupsResponse).Groups[0]
				return row.Group == "g" && row.ErrorCode == code
			},
		},
		"find coordinators": {
			&kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"g"}},
			func(response kmsg.Response) bool {
				row := response.(*kmsg.FindCoordinatorResponse).Coordinators[0]
				return row.Key == "g" && row.ErrorCode == code
			},
		},
		"init producer id": {
			&kmsg.InitProducerIDRequest{},
			func(response kmsg.Response) bool { return response.(*kmsg.InitProducerIDResponse).ErrorCode == code },
		},
		"join group": {
			&kmsg.JoinGroupRequest{Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}}},
			func(response kmsg.Response) bool { return response.(*kmsg.JoinGroupResponse).ErrorCode == code },
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			response := failure(test.request, code)
			if response.Key() != test.request.Key() || !test.found(response) {
				t.Errorf("%v in %+v is not where it belongs", kerr.ErrorForCode(code), response)
			}
		})
	}
}

// Clients look for these codes outside of the rows, where the version has such a place.
func TestFailureOfTheWhole(t *testing.T) {
	code := kerr.NotCoordinator.Code
	topics := []kmsg.OffsetFetchRequestTopic{{Topic: "orders", Partitions: []int32{4}}}
	groups := []kmsg.OffsetFetchRequestGroup{{Group: "g", Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "orders", Partitions: []int32{4}}}}}
	if r := failure(&kmsg.OffsetFetchRequest{Version: 1, Topics: topics}, code).(*kmsg.OffsetFetchResponse); r.Topics[0].Partitions[0].ErrorCode != code {
		t.Errorf("version 1: %+v", r)
	}
	if r := failure(&kmsg.OffsetFetchRequest{Version: 7, Topics: topics}, code).(*kmsg.OffsetFetchResponse); r.ErrorCode != code || len(r.Topics) != 0 {
		t.Errorf("version 7: %+v", r)
	}
	if r := failure(&kmsg.OffsetFetchRequest{Version: 9, Groups: groups}, code).(*kmsg.OffsetFetchResponse); r.Groups[0].ErrorCode != code || r.Groups[0].Group != "g" {
		t.Errorf("version 9: %+v", r)
	}
	if r := failure(&kmsg.MetadataRequest{Version: 12}, code); r != nil {
		t.Errorf("metadata of all topics: %+v", r)
	}
	if r := failure(&kmsg.MetadataRequest{Version: 13}, code); r != nil {
		t.Errorf("metadata v13 of all topics: %+v", r)
	}
	named := &kmsg.MetadataRequest{Version: 13, Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}
	if r := failure(named, kerr.RebootstrapRequired.Code).(*kmsg.MetadataResponse); r.ErrorCode != kerr.RebootstrapRequired.Code {
		t.Errorf("REBOOTSTRAP_REQUIRED is not the top-level error: %+v", r)
	}
}

// Every version of every API that the broker serves carries the code to the client.
func TestFailureInEveryAPI(t *testing.T) {
	const apiVersions = 18
	broker := Start(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	served, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	for _, api := range served.ApiKeys {
		for version := api.MinVersion; version <= api.MaxVersion && api.ApiKey != apiVersions; version++ {
			request := kmsg.RequestForKey(api.ApiKey)
			request.SetVersion(version)
			fill(reflect.ValueOf(request).Elem())
			received := kmsg.RequestForKey(api.ApiKey)
			received.SetVersion(version)
			if err := received.ReadFrom(request.AppendTo(nil)); err != nil {
				t.Fatalf("%s v%d: %v", kmsg.NameForKey(api.ApiKey), version, err)
			}
			// What the client gets depends on the code, for those of rows and those of the whole.
			for _, codes := range [][2]int16{{6, 7}, {kerr.CoordinatorNotAvailable.Code, kerr.NotCoordinator.Code}} {
				one, other := failure(received, codes[0]), failure(received, codes[1])
				if one == nil || other == nil || bytes.Equal(one.AppendTo(nil), other.AppendTo(nil)) {
					t.Errorf("%s v%d does not carry %v", kmsg.NameForKey(api.ApiKey), version, codes)
				}
			}
		}
	}
}

// fill gives each list of a request one element.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; name != "Version" && name != "UnknownTags" {
				fill(v.Field(i))
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case reflect.String:
		v.SetString("x")
	case reflect.Int32:
		v.SetInt(1)
	default:
	}
}
