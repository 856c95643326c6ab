package transcripts

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsSettingsScript records the defaults and bounds of a broker without settings.
func streamsSettingsScript(t *Talk) {
	const group, broker = "streams-settings", kmsg.ConfigResourceTypeBroker
	versions := kmsg.NewPtrApiVersionsRequest()
	versions.ClientSoftwareName, versions.ClientSoftwareVersion = "transcripts", "1.0"
	others := []string{"-ApiKeys[*"}
	for _, feature := range []string{"eligible", "group", "kaas", "kraft", "metadata", "share", "transaction"} {
		others = append(others, "-*Features["+feature+".*")
	}
	t.Ask("the feature", 4, versions, others...)
	t.Ask("a group's defaults", 4, synonyms(describeConfigs(ofGroup, group)), "-*Configs[consumer.*", "-*Configs[share.*", "-*Configs[errors.*")
	keys := []string{"group.coordinator.rebalance.protocols"}
	for key := range strings.FieldsSeq(`acceptable.recovery.lag assignment.interval.ms assignors heartbeat.interval.ms
		initial.rebalance.delay.ms max.assignment.interval.ms max.heartbeat.interval.ms max.session.timeout.ms max.size
		max.standby.replicas max.warmup.replicas min.assignment.interval.ms min.heartbeat.interval.ms min.session.timeout.ms
		min.task.offset.interval.ms num.standby.replicas num.warmup.replicas rack.aware.assignment.tags session.timeout.ms
		task.offset.interval.ms`) {
		keys = append(keys, "group.streams."+key)
	}
	t.Ask("the broker's defaults", 4, describeConfigs(broker, "0", keys...))
	for setting := range strings.FieldsSeq(`session.timeout.ms=44999 session.timeout.ms=60000 session.timeout.ms=60001
		heartbeat.interval.ms=4999 heartbeat.interval.ms=15000 heartbeat.interval.ms=15001 num.standby.replicas=-1
		num.standby.replicas=2 num.standby.replicas=3 initial.rebalance.delay.ms=-1 initial.rebalance.delay.ms=0
		assignment.interval.ms=-1 assignment.interval.ms=0 assignment.interval.ms=15001 task.offset.interval.ms=14999
		task.offset.interval.ms=15000 acceptable.recovery.lag=-1 acceptable.recovery.lag=0 acceptable.recovery.lag=9999999999
		num.warmup.replicas=-1 num.warmup.replicas=20 num.warmup.replicas=21 assignor.name=sticky assignor.name=other
		assignor.name= assignor.offload.enable=false rack.aware.assignment.tags=a,b rack.aware.assignment.tags=
		rack.aware.assignment.tags=a,a rack.aware.assignment.tags=a,,b`) {
		t.Ask(setting, 1, validating(ofGroup, group, "streams."+setting))
	}
	for _, setting := range []string{"assignment.interval.ms=15000", "assignment.interval.ms=15001", "num.standby.replicas=1"} {
		t.Ask("for the broker, "+setting, 1, validating(broker, "0", "group.streams."+setting))
	}
	t.Ask("a join with the defaults", 1, t.streamsMember(group, "a", t.statefulTopology(group, 1)).joining())
}

func streamsGroupSettings(t *Talk, topology string) {
	const group = "configured"
	a, b := t.streamsPair(group, topology)
	formStreamsGroup(a, b)
	t.groupSetting("streams.heartbeat.interval.ms", 7000, group)
	t.groupSetting("streams.task.offset.interval.ms", 20000, group)
	t.groupSetting("streams.acceptable.recovery.lag", 5, group)
	t.AskEach("the group's intervals and recovery lag", 0, 1, a.idle())
	t.groupSetting("streams.num.standby.replicas", 2, group)
	a.ask("more standbys than processes", a.idle())
	t.groupSetting("streams.num.standby.replicas", 0, group)
	a.ask("no standbys", a.idle())
	reconcileStreams(a, b)
	t.Prepare(1, alterConfigs(ofGroup, group, alteration{setKey, "streams.rack.aware.assignment.tags", new("zone, cluster")}))
	t.Settle()
	a.ask("missing client tags", a.idle())
	t.Ask("missing client tags", 0, a.idle())
	tagged := a.idle()
	tagged.ClientTags = []clientTag{{Key: "zone", Value: "1"}}
	a.ask("one missing client tag", tagged)
}

func streamsDelays(t *Talk, topology string) {
	const delay, interval = "streams.initial.rebalance.delay.ms", "streams.assignment.interval.ms"
	t.groupSetting(delay, longTimeout, "delayed", "statuses")
	a, b := t.streamsPair("delayed", topology)
	a.ask("a join starts the initial delay", a.joining())
	b.ask("a join within the initial delay", b.joining())
	a.ask("a heartbeat within the initial delay", a.idle())
	t.StreamsState("within the initial delay", a.group)

	a, b = t.streamsPair("statuses", "absent")
	a.topology.Epoch = 1
	a.send(a.joining())
	request := b.joining()
	request.ShutdownApplication = true
	b.ask("the order of statuses", request)

	a = t.streamsMember("briefly-delayed", "a", topology)
	t.groupSetting(delay, 50, a.group)
	a.send(a.joining())
	t.poll("the end of the initial delay", func() bool { return len(a.send(a.idle()).Status) == 0 })
	t.StreamsState("after the initial delay", a.group)
	a.send(a.at(leaveEpoch))
	a.ask("an empty group is delayed again", a.joining())

	a, b = t.streamsPair("interval", topology)
	t.groupSetting(interval, longTimeout, a.group)
	a.ask("the first assignment does not wait for the interval", a.joining())
	a.send(a.at(leaveEpoch))
	a.ask("nor does that of an empty group", a.joining())
	b.ask("a join within the assignment interval", b.joining())
	a.ask("a heartbeat within the assignment interval", a.idle())
	t.StreamsState("within the assignment interval", a.group)
	t.groupSetting(interval, 0, a.group)
	a.ask("the interval is lifted", a.idle())
}

func streamsTimeouts(t *Talk, topology string) {
	a, b := t.streamsPair("slow", topology)
	request := a.joining()
	request.RebalanceTimeoutMillis = 50
	a.send(request)
	b.send(b.joining())
	a.send(a.idle())
	t.poll("the rebalance timeout", func() bool { return len(t.streamsGroup(a.group).Members) == 1 })
	a.ask("after its rebalance timeout", a.acknowledging())
	t.groupSetting("streams.heartbeat.interval.ms", 50, a.group)
	t.groupSetting("streams.session.timeout.ms", 100, a.group)
	b.ask("the other member gets the tasks", b.idle())
	t.poll("the session timeout", func() bool { return len(t.streamsGroup(a.group).Members) == 0 })
	t.StreamsState("after the session timeout", a.group)
}
