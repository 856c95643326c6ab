package transcripts

// consumerTopicsScript creates, grows, deletes and recreates subscribed topics.
func consumerTopicsScript(t *Talk) {
	const group, topic, kept = "changing", "changing", "changing-kept"
	t.Coordinated(group)
	t.Topic(kept, 2)
	a, b := t.consumer(group, "a", topic, kept), t.consumer(group, "b", topic, kept)
	formGroup(a, b)
	t.Topic("changing-unrelated", 1)
	a.ask("an unrelated topic appears", a.idle())
	id := t.Topic(topic, 2)
	t.ConsumerState("the topic exists, before a heartbeat", group)
	a.ask("the topic appears for a", a.idle())
	b.ask("the topic appears for b", b.idle())
	t.Prepare(3, createPartitions(morePartitions(topic, 4)))
	t.Settle()
	a.ask("the topic grows for a", a.acknowledging())
	b.ask("the topic grows for b", b.acknowledging())
	reconcileAll(a, b)
	t.ConsumerState("the topic has grown", group)
	t.Prepare(9, committing(group, a.id, a.epoch, topic, 0, 5))
	t.Prepare(6, deleteNamed(topic))
	t.Settle()
	t.masks.names[id] = "deleted"
	t.ConsumerState("the topic is deleted, before a heartbeat", group)
	a.ask("the topic vanishes for a", a.acknowledging())
	a.ask("a confirms it", a.acknowledging())
	t.Ask("a commit to the deleted topic", 10, commitByID(a, a.epoch, topic, id, 0))
	again := t.Topic(topic, 2)
	a.ask("the topic returns for a", a.acknowledging())
	b.ask("b missed the deletion", b.acknowledging())
	b.ask("b drops the deleted topic", b.acknowledging())
	t.ConsumerState("the topic has returned", group)
	t.Ask("the offset of the deleted topic", 10, fetchByID(a, a.epoch, topic, id, 0))
	t.Ask("the offset of the new topic", 10, fetchByID(a, a.epoch, topic, again, 0))
	t.Prepare(6, deleteNamed(topic))
	t.Settle()
	t.masks.names[again] = "replaced"
	t.Topic(topic, 2)
	a.ask("the topic is replaced between two heartbeats", a.acknowledging())
	a.ask("a gets the replacement", a.acknowledging())
}
