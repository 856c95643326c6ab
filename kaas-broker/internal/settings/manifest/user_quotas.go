package manifest

import (
	"math"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// quotaField is a field of spec.quotas, and the key that Kafka has for it.
type quotaField struct {
	field, key string
	whole      bool
}

// quotaFields has two fields for some keys. The first of them is written.
var quotaFields = []quotaField{
	{"producerMaxByteRatePerBroker", auth.ProduceByteRate, true},
	{"producerByteRate", auth.ProduceByteRate, true},
	{"consumerMaxByteRatePerBroker", auth.FetchByteRate, true},
	{"consumerByteRate", auth.FetchByteRate, true},
	{"requestPercentage", auth.RequestPercentage, true},
	{"controllerMutationRate", auth.ControllerMutationRate, false},
}

func quotaFieldOf(key string) (_ quotaField, found bool) {
	for _, known := range quotaFields {
		if known.key == key {
			return known, true
		}
	}
	return quotaField{}, false
}

// quotas reads spec.quotas, each limit under one of its names.
func (r *reader) quotas(node *yaml.Node) map[string]float64 {
	var names []string
	for _, known := range quotaFields {
		names = append(names, known.field)
	}
	fields := r.fields("spec.quotas", node, names)
	limits := make(map[string]float64)
	for _, known := range quotaFields {
		value, has := fields[known.field]
		if !has {
			continue
		}
		field := "spec.quotas." + known.field
		if _, twice := limits[known.key]; twice {
			r.reportf(value, field, "%s stands here under its other name, too; keep one of them", known.key)
		}
		limits[known.key] = r.limit(field, value, known.whole)
	}
	return limits
}

// limit reads a number from 0 on.
func (r *reader) limit(field string, node *yaml.Node, whole bool) float64 {
	var number float64
	isNumber := node.Kind == yaml.ScalarNode && (node.ShortTag() == "!!int" || node.ShortTag() == "!!float") && node.Decode(&number) == nil
	switch {
	case r.ambiguous(field, node):
	case !isNumber || number < 0 || math.IsNaN(number) || math.IsInf(number, 0):
		r.reportf(node, field, "%s is not possible; write a number from 0 on", kindOf(node))
	case whole && number != math.Trunc(number):
		r.reportf(node, field, "%s is not possible; write a whole number", node.Value)
	}
	return number
}
