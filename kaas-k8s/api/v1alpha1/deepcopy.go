package v1alpha1

// DeepCopyInto makes out a copy that shares nothing with these quotas. It is the one deep copy that
// controller-gen cannot generate: a rate in Copied is recognized by its address, so two pointers
// that are equal here must be equal in the copy.
func (q *UserQuotas) DeepCopyInto(out *UserQuotas) {
	duplicate := UserQuotas{
		ProducerMaxByteRatePerBroker: copyPointer(q.ProducerMaxByteRatePerBroker),
		ConsumerMaxByteRatePerBroker: copyPointer(q.ConsumerMaxByteRatePerBroker),
		ProducerByteRate:             copyPointer(q.ProducerByteRate),
		ConsumerByteRate:             copyPointer(q.ConsumerByteRate),
		RequestPercentage:            copyPointer(q.RequestPercentage),
		ControllerMutationRate:       copyPointer(q.ControllerMutationRate),
		Copied:                       CopiedRates{copyPointer(q.Copied.Producer), copyPointer(q.Copied.Consumer)},
	}
	if q.Copied.Producer == q.ProducerMaxByteRatePerBroker {
		duplicate.Copied.Producer = duplicate.ProducerMaxByteRatePerBroker
	}
	if q.Copied.Consumer == q.ConsumerMaxByteRatePerBroker {
		duplicate.Copied.Consumer = duplicate.ConsumerMaxByteRatePerBroker
	}
	*out = duplicate
}

func copyPointer[T any](pointer *T) *T {
	if pointer == nil {
		return nil
	}
	return new(*pointer)
}
