package broker

import "context"

func (b *Broker) openCounters(context.Context) (err error) {
	b.meters, err = newMeters(b.options.MeterProvider)
	return err
}

func (b *Broker) openInstruments(context.Context) (err error) {
	b.gauges, err = b.showGauges()
	return err
}
