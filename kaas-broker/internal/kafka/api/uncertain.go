package api

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// UncertainMessage is shown by the admin tools.
const UncertainMessage = "the controller has ended during this change: look whether it has happened, and repeat it if not"

// uncertain makes a Route.Uncertain from a function that puts the error into a response.
//
// The error is always REQUEST_TIMED_OUT. The local handler cannot answer instead: this broker's
// metadata may already include the change, and TOPIC_ALREADY_EXISTS would tell the client that
// another client has made it.
func uncertain[Q kmsg.Request, R kmsg.Response](fill func(request Q, response R, code int16, message *string)) func(kmsg.Request) kmsg.Response {
	return func(request kmsg.Request) kmsg.Response {
		response := responseTo[R](request)
		fill(request.(Q), response, kerr.RequestTimedOut.Code, new(UncertainMessage))
		return response
	}
}

func failCreateTopics(request *kmsg.CreateTopicsRequest, response *kmsg.CreateTopicsResponse, code int16, message *string) {
	for _, t := range request.Topics {
		result := kmsg.NewCreateTopicsResponseTopic()
		result.Topic, result.ErrorCode, result.ErrorMessage = t.Topic, code, message
		response.Topics = append(response.Topics, result)
	}
}

func failDeleteTopics(request *kmsg.DeleteTopicsRequest, response *kmsg.DeleteTopicsResponse, code int16, message *string) {
	topics := slices.Clone(request.Topics)
	for _, name := range request.TopicNames {
		topics = append(topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
	}
	for _, t := range topics {
		result := kmsg.NewDeleteTopicsResponseTopic()
		result.Topic, result.TopicID, result.ErrorCode, result.ErrorMessage = t.Topic, t.TopicID, code, message
		response.Topics = append(response.Topics, result)
	}
}

func failCreatePartitions(request *kmsg.CreatePartitionsRequest, response *kmsg.CreatePartitionsResponse, code int16, message *string) {
	for _, t := range request.Topics {
		result := kmsg.NewCreatePartitionsResponseTopic()
		result.Topic, result.ErrorCode, result.ErrorMessage = t.Topic, code, message
		response.Topics = append(response.Topics, result)
	}
}

func failAlterConfigs(request *kmsg.AlterConfigsRequest, response *kmsg.AlterConfigsResponse, code int16, message *string) {
	for _, r := range request.Resources {
		result := kmsg.NewAlterConfigsResponseResource()
		result.ResourceType, result.ResourceName, result.ErrorCode, result.ErrorMessage = r.ResourceType, r.ResourceName, code, message
		response.Resources = append(response.Resources, result)
	}
}

func failIncrementalAlterConfigs(request *kmsg.IncrementalAlterConfigsRequest, response *kmsg.IncrementalAlterConfigsResponse, code int16, message *string) {
	for _, r := range request.Resources {
		result := kmsg.NewIncrementalAlterConfigsResponseResource()
		result.ResourceType, result.ResourceName, result.ErrorCode, result.ErrorMessage = r.ResourceType, r.ResourceName, code, message
		response.Resources = append(response.Resources, result)
	}
}

func failCreateACLs(request *kmsg.CreateACLsRequest, response *kmsg.CreateACLsResponse, code int16, message *string) {
	response.Results = slices.Repeat([]kmsg.CreateACLsResponseResult{{ErrorCode: code, ErrorMessage: message}}, len(request.Creations))
}

func failDeleteACLs(request *kmsg.DeleteACLsRequest, response *kmsg.DeleteACLsResponse, code int16, message *string) {
	response.Results = slices.Repeat([]kmsg.DeleteACLsResponseResult{{ErrorCode: code, ErrorMessage: message}}, len(request.Filters))
}

func failAlterClientQuotas(request *kmsg.AlterClientQuotasRequest, response *kmsg.AlterClientQuotasResponse, code int16, message *string) {
	for _, entry := range request.Entries {
		result := kmsg.AlterClientQuotasResponseEntry{ErrorCode: code, ErrorMessage: message}
		for _, part := range entry.Entity {
			result.Entity = append(result.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
		}
		response.Entries = append(response.Entries, result)
	}
}

func failAlterCredentials(request *kmsg.AlterUserSCRAMCredentialsRequest, response *kmsg.AlterUserSCRAMCredentialsResponse, code int16, message *string) {
	var users []string
	for _, deletion := range request.Deletions {
		users = append(users, deletion.Name)
	}
	for _, upsertion := range request.Upsertions {
		users = append(users, upsertion.Name)
	}
	slices.Sort(users)
	for _, user := range slices.Compact(users) {
		response.Results = append(response.Results, kmsg.AlterUserSCRAMCredentialsResponseResult{User: user, ErrorCode: code, ErrorMessage: message})
	}
}

func failAlterReassignments(_ *kmsg.AlterPartitionAssignmentsRequest, response *kmsg.AlterPartitionAssignmentsResponse, code int16, message *string) {
	response.ErrorCode, response.ErrorMessage = code, message
}

func failDescribeQuorum(_ *kmsg.DescribeQuorumRequest, response *kmsg.DescribeQuorumResponse, code int16, message *string) {
	response.ErrorCode, response.ErrorMessage = code, message
}

func failUpdateFeatures(_ *kmsg.UpdateFeaturesRequest, response *kmsg.UpdateFeaturesResponse, code int16, message *string) {
	response.ErrorCode, response.ErrorMessage = code, message
}

func failUnregisterBroker(_ *kmsg.UnregisterBrokerRequest, response *kmsg.UnregisterBrokerResponse, code int16, message *string) {
	response.ErrorCode, response.ErrorMessage = code, message
}
