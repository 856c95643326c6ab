package operations

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// Single steps rarely add up to a mistake and its undoing, so busy scripts also draw whole
// incidents. Their lines are predicted like any others, and may be refused.
const stepsPerIncident = 30

// populate gives the cluster all kinds of groups, a snapshot and a backup.
func (g *generator) populate() {
	g.use(appTopic)
	g.playf("admin: join billing %s %s app", appTopic, g.pick("consumer", "consumer", "classic"))
	if g.IntN(2) == 0 {
		g.playf("admin: join queue %s share app", appTopic)
	}
	g.playf("admin: kaas snapshots create nightly --keep=30d%s", g.maybe(2, " ! commit slow"))
	g.backUp("")
}

// use leaves a topic with positions of groups, unread records and an open transaction.
func (g *generator) use(topic string) {
	if g.here().Topics[topic] == nil {
		g.playf("admin: kaas topics create %s --partitions=2", topic)
	}
	g.playf("admin: produce %s 0 %s", topic, g.record())
	g.poll()
	g.playf("admin: commit billing %s 0 1", topic)
	g.playf("admin: kaas groups reset-offsets queue --share --topic=%s --to=1", topic)
	protocol := g.maybe(2, " --second-protocol")
	for i := range min(partitionCount(g.here(), topic), 2) {
		g.playf("admin: send slow %s %d %s%s", topic, i, g.record(), protocol)
	}
	g.playf("admin: stage slow jobs %s 0 %d", topic, g.IntN(3))
}

func (g *generator) poll() { g.playf("admin: poll %s %s", appGroup, appTopic) }

// backUp is a run of the schedule. It returns the name of the newest backup.
func (g *generator) backUp(fault string) string {
	const scheduled = "admin: kaas backups create --keep-daily=2"
	if _, p := g.predict(scheduled); p.Refusal != nil {
		g.playf("admin: kaas backups adopt%s", g.maybe(2, " --force"))
	}
	g.playf("%s%s", scheduled, fault)
	g.lastBackup = time.Now()
	return g.world.model.ResolveBackup("restic")
}

// keepBusy follows each step.
func (g *generator) keepBusy(step int) {
	if g.here().Topics[appTopic] == nil && g.IntN(2) == 0 || g.IntN(15) == 0 {
		g.poll()
	}
	if time.Since(g.lastBackup) > time.Hour {
		g.backUp("")
	}
	if step%stepsPerIncident != 5 {
		return
	}
	topic := g.pick(appTopic, appTopic, g.topic())
	if _, p := g.predict(line("admin: produce %s 0 k v", topic)); p.Refusal != nil {
		topic = appTopic
	}
	switch round := step / stepsPerIncident; {
	case round == 0 && g.here().RemoteDelay > 0:
		g.restoreTiered(topic)
	case round == 1 && g.here().SoftDeletion > 0:
		g.undelete(topic)
	default:
		incidents := []func(string){g.cloneBack, g.restoreFromBackup, g.commitDamaged}
		incidents[(int(g.seed%3)+round)%len(incidents)](topic)
	}
	g.poll()
}

// deleteByMistake lets the application or a sync create the topic again.
func (g *generator) deleteByMistake(topic string) {
	g.playf("admin: kaas topics delete %s", topic)
	if g.IntN(3) == 0 {
		g.playf("admin: kaas apply %s 2", topic)
	}
	g.poll()
	if g.IntN(5) == 0 { // a namesake with records must be deleted by the user
		g.playf("admin: produce %s 0 %s", topic, g.record())
	}
}

// undo interrupts some commands, and makes room if one is refused.
func (g *generator) undo(topic, command string) {
	l, p := g.predict(command)
	g.playf("%s%s", command, g.pick("", " --dry-run", g.fault(l)))
	if p.Refusal != nil {
		g.playf("admin: kaas topics delete %s", topic)
		g.playf("%s", command)
	}
}

func (g *generator) undelete(topic string) {
	g.use(topic)
	g.deleteByMistake(topic)
	g.undo(topic, line("admin: kaas topics restore %s --id=@%d", topic, max(len(g.here().Namesakes(topic))-1, 0)))
}

func (g *generator) cloneBack(topic string) {
	g.use(topic)
	g.playf("admin: kaas snapshots create nightly --replace ! commit slow")
	g.deleteByMistake(topic)
	g.undo(topic, line("admin: kaas topics clone %s %[1]s --snapshot=nightly --groups", topic))
}

func (g *generator) restoreFromBackup(topic string) {
	g.use(topic)
	backup := g.backUp(g.maybe(2, " ! commit slow"))
	g.deleteByMistake(topic)
	g.backUp("")
	g.undo(topic, g.restoreLine(topic, backup))
}

// restoreTiered needs objects that only kaas.remote.delete.delay.ms has kept.
func (g *generator) restoreTiered(topic string) {
	g.playf("admin: kaas apply %s %d remote.storage.enable=true local.retention.ms=1000 segment.bytes=130", topic, partitionCount(g.here(), topic))
	g.use(topic)
	g.playf("admin: end slow commit")
	g.playf("env: wait 130s") // a cluster needs up to two minutes to own its store
	backup := g.backUp("")
	g.deleteByMistake(topic)
	g.playf("env: wait %v", g.here().SoftDeletion+model.Grace)
	g.playf("env: stop 2h")
	g.playf("env: wait 190s")
	g.undo(topic, g.restoreLine(topic, backup))
}

func (g *generator) restoreLine(topic, backup string) string {
	text := line("admin: kaas topics restore %s --from=backup:%s --groups", topic, backup)
	if g.here().Remote {
		text += " --remote-storage=" + remoteURL
	}
	return text
}

func (g *generator) commitDamaged(topic string) {
	g.use(topic)
	if t := g.here().Topics[topic]; t != nil {
		offset := t.Partitions[0].End() - 1
		g.playf("admin: produce %s 0 %s", topic, g.record())
		g.playf("admin: damage %s 0 %d%s", topic, offset, g.maybe(2, " --commit=slow"))
	}
}
