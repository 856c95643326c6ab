package transcripts

import "strconv"

// consumerRegexScript subscribes by regular expression. Apache Kafka resolves an expression in the
// background, so the script mostly records the state that a group settles in.
func consumerRegexScript(t *Talk) {
	t.Coordinated("regex")
	for _, topic := range []string{"re-a", "re-ab", "re-b", "pre-a", "RE-C"} {
		t.Topic(topic, 1)
	}
	for _, regex := range []string{"(", "re-a)(", "[a", "*", "a{2,1}", "a{1001}", `(?=a)`, `(a)\1`, `a++`, `\`} {
		t.Ask("the invalid expression "+regex, 1, t.consumer("regex-invalid", "a").matching(regex).joining())
	}
	t.ConsumerState("an invalid expression creates no group", "regex-invalid")
	for i, c := range []struct {
		regex  string
		topics int
	}{
		{"re-.*", 3},
		{"re-a", 1},
		{"re-a|re-ab", 2},
		{"re-a.*?", 2},
		{"^re-[ab]$", 2},
		{"(?i)re-c", 1},
		{`\Qre-b`, 1},
		{`p?re-\pL`, 3},
		{"(?P<name>re)-b", 1},
	} {
		member := t.consumer("regex-"+strconv.Itoa(i), "a").matching(c.regex)
		member.send(member.joining())
		member.awaitPartitions(c.topics)
		member.ask("the topics of "+c.regex, member.full())
	}
	empty := t.consumer("regex-empty", "a").matching("")
	empty.ask("an empty expression", empty.joining())
	none := t.consumer("regex-none", "a").matching("e-")
	none.ask("an expression that matches no whole name", none.joining())
	t.Settle()
	none.ask("it still matches nothing", none.full())
	consumerRegexChanges(t)
}

func consumerRegexChanges(t *Talk) {
	const group = "regex"
	a, b := t.consumer(group, "a").matching("re-a.*"), t.consumer(group, "b", "re-b").matching("re-a.*")
	a.send(a.joining())
	a.awaitPartitions(2)
	b.ask("a join with names and a resolved expression", b.joining())
	reconcileAll(a, b)
	t.ConsumerState("names and an expression", group)
	invalid := a.idle()
	invalid.SubscribedTopicRegex = new("(")
	a.ask("a member changes to an invalid expression", invalid)
	t.Ask("an offset of a matched topic", 0, deletingOffsets(group, "re-ab", 0))
	t.Topic("re-ac", 2)
	a.awaitPartitions(3)
	reconcileAll(a, b)
	t.ConsumerState("a new topic matches", group)
	b.ask("a member drops its expression", b.matching("").full())
	reconcileAll(a, b)
	t.ConsumerState("one member has an expression", group)
	a.send(a.matching("pre-.*").full())
	a.awaitPartitions(1)
	reconcileAll(a, b)
	t.ConsumerState("a member has changed its expression", group)
	t.Ask("an offset of a topic that no longer matches", 0, deletingOffsets(group, "re-ab", 0))
	t.Prepare(6, deleteNamed("pre-a"))
	t.Settle()
	a.awaitPartitions(0)
	t.ConsumerState("the matched topic is deleted", group)
}
