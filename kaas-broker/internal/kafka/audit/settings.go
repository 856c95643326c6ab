package audit

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

// Mirror names a mirror as a resource.
func Mirror(name string) string { return "MIRROR:" + name }

func configResource(kind kmsg.ConfigResourceType, name string) string {
	if kind == kmsg.ConfigResourceTypeGroupConfig {
		return group(name)
	}
	return kind.String() + ":" + name
}

// Value shortens the value of a setting for the details of a record.
func Value(text string) string { return truncate(text, maxNameBytes) }

// setting shows a value only if the broker has accepted it under a key that is not secret. A
// refused value may be a password under a misspelled key.
func setting(kind kmsg.ConfigResourceType, name string, value *string, code int16) string {
	if value == nil || code != 0 || isSecret(kind, name) {
		return name
	}
	return name + "=" + Value(*value)
}

func isSecret(kind kmsg.ConfigResourceType, name string) bool {
	if kind != kmsg.ConfigResourceTypeBroker {
		return false
	}
	key, known := config.FindRunning(name)
	return !known || key.Sensitive()
}

func (c changes) replaceConfigs(request *kmsg.AlterConfigsRequest, response *kmsg.AlterConfigsResponse) {
	if request.ValidateOnly {
		return
	}
	codes := map[string]int16{}
	for _, r := range response.Resources {
		codes[configResource(r.ResourceType, r.ResourceName)] = r.ErrorCode
	}
	for _, r := range request.Resources {
		resource, details := configResource(r.ResourceType, r.ResourceName), make([]string, len(r.Configs))
		for i, one := range r.Configs {
			details[i] = setting(r.ResourceType, one.Name, one.Value, codes[resource])
		}
		c.add(resource, strings.Join(details, "; "), codes[resource])
	}
}

func (c changes) alterConfigs(request *kmsg.IncrementalAlterConfigsRequest, response *kmsg.IncrementalAlterConfigsResponse) {
	if request.ValidateOnly {
		return
	}
	codes := map[string]int16{}
	for _, r := range response.Resources {
		codes[configResource(r.ResourceType, r.ResourceName)] = r.ErrorCode
	}
	for _, r := range request.Resources {
		resource, details := configResource(r.ResourceType, r.ResourceName), make([]string, len(r.Configs))
		for i, one := range r.Configs {
			if one.Op == kmsg.IncrementalAlterConfigOpDelete {
				one.Value = nil
			}
			details[i] = strings.ToLower(one.Op.String()) + " " + setting(r.ResourceType, one.Name, one.Value, codes[resource])
		}
		c.add(resource, strings.Join(details, "; "), codes[resource])
	}
}

func (c changes) updateFeatures(request *kmsg.UpdateFeaturesRequest, response *kmsg.UpdateFeaturesResponse) {
	if request.ValidateOnly {
		return
	}
	codes := map[string]int16{}
	for _, result := range response.Results {
		codes[result.Feature] = result.ErrorCode
	}
	for _, update := range request.FeatureUpdates {
		c.add("FEATURE:"+update.Feature, fmt.Sprint("level=", update.MaxVersionLevel), response.ErrorCode, codes[update.Feature])
	}
}

func (c changes) unregisterBroker(request *kmsg.UnregisterBrokerRequest, response *kmsg.UnregisterBrokerResponse) {
	c.add(fmt.Sprint("BROKER:", request.BrokerID), "", response.ErrorCode)
}
