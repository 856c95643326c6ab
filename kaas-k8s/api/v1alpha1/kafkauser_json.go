package v1alpha1

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
)

// Two kinds of program read a manifest in Strimzi's spelling. One looks only at kaas's own fields,
// and the other relies on the manifest being written back unchanged. So decoding copies Strimzi's
// fields into kaas's own, and encoding leaves those copies out.

var (
	errPasswordSpelling = errors.New("read password reference: name and key exclude valueFrom")
	errACLSpelling      = errors.New("read ACL: operation and operations exclude each other")
	errQuotaSpelling    = errors.New("read quotas: a byte rate is set under both of its names")
)

// UnmarshalJSON reads either spelling; both at once are an error. It copies ValueFrom into Name and
// Key. New code calls SecretKey and does not rely on that copy.
func (p *UserPassword) UnmarshalJSON(data []byte) error {
	type plain UserPassword
	var read plain
	if err := json.Unmarshal(data, &read); err != nil {
		return err
	}
	if from := read.ValueFrom; from != nil {
		if read.Name != "" || read.Key != "" {
			return errPasswordSpelling
		}
		read.Name, read.Key = from.SecretKeyRef.Name, from.SecretKeyRef.Key
	}
	*p = UserPassword(read)
	return nil
}

// MarshalJSON writes the spelling that SecretKey reads: ValueFrom if it is set, else Name and Key.
func (p UserPassword) MarshalJSON() ([]byte, error) {
	type plain UserPassword
	if p.ValueFrom != nil {
		p.Name, p.Key = "", ""
	}
	return json.Marshal(plain(p))
}

// UnmarshalJSON reads either spelling; both at once are an error. It copies Operation into
// Operations. New code calls AllOperations and does not rely on that copy.
func (r *ACLRule) UnmarshalJSON(data []byte) error {
	type plain ACLRule
	var read plain
	if err := json.Unmarshal(data, &read); err != nil {
		return err
	}
	if read.Operation != "" && len(read.Operations) > 0 {
		return errACLSpelling
	}
	read.Operations = ACLRule(read).AllOperations()
	*r = ACLRule(read)
	return nil
}

// MarshalJSON writes Operation while it says the same as AllOperations, and Operations otherwise.
func (r ACLRule) MarshalJSON() ([]byte, error) {
	type plain ACLRule
	if slices.Equal(r.AllOperations(), []string{r.Operation}) {
		r.Operations = nil
	} else {
		r.Operation = ""
	}
	return json.Marshal(plain(r))
}

// CopiedRates are the pointers that UserQuotas.UnmarshalJSON stored in kaas's own fields. They tell
// a copy from a rate that the program has set.
type CopiedRates struct {
	Producer, Consumer *int64
}

// UnmarshalJSON reads either name of a byte rate; both at once are an error. It copies a rate under
// Strimzi's name into kaas's own field. New code calls ProducerRate and ConsumerRate and does not
// rely on that copy.
func (q *UserQuotas) UnmarshalJSON(data []byte) error {
	type plain UserQuotas
	var read plain
	if err := json.Unmarshal(data, &read); err != nil {
		return err
	}
	if read.ProducerByteRate != nil && read.ProducerMaxByteRatePerBroker != nil ||
		read.ConsumerByteRate != nil && read.ConsumerMaxByteRatePerBroker != nil {
		return errQuotaSpelling
	}
	read.Copied = CopiedRates{copyPointer(read.ProducerByteRate), copyPointer(read.ConsumerByteRate)}
	read.ProducerMaxByteRatePerBroker = cmp.Or(read.ProducerMaxByteRatePerBroker, read.Copied.Producer)
	read.ConsumerMaxByteRatePerBroker = cmp.Or(read.ConsumerMaxByteRatePerBroker, read.Copied.Consumer)
	*q = UserQuotas(read)
	return nil
}

// MarshalJSON writes each byte rate under the name that its author chose.
func (q UserQuotas) MarshalJSON() ([]byte, error) {
	type plain UserQuotas
	return json.Marshal(plain(q.asWritten()))
}

// asWritten returns the quotas without the copies that UnmarshalJSON made.
func (q UserQuotas) asWritten() UserQuotas {
	if q.ProducerMaxByteRatePerBroker == q.Copied.Producer {
		q.ProducerMaxByteRatePerBroker = nil
	}
	if q.ConsumerMaxByteRatePerBroker == q.Copied.Consumer {
		q.ConsumerMaxByteRatePerBroker = nil
	}
	return q
}
