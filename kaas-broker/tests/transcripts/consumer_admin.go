package transcripts

import "strings"

// consumerAdminScript describes, lists and deletes groups of both types in each state.
func consumerAdminScript(t *Talk) {
	const topic, other = "listed", "listed-other"
	const stable, reconciling, assigning, empty, classic, offsets = "stable", "reconciling", "assigning", "empty", "classic", "offsets"
	t.Coordinated(topic)
	t.Topic(topic, 2)
	t.Topic(other, 1)
	member := t.consumer(stable, "a", topic).static("one")
	formGroup(member)
	formGroup(t.consumer(reconciling, "a", topic))
	formGroup(t.consumer(reconciling, "b", topic))
	left, last := t.consumer(assigning, "b", topic), t.consumer(empty, "a", topic)
	formGroup(t.consumer(assigning, "a", topic), left)
	left.send(left.at(leaveEpoch))
	formGroup(last)
	t.Prepare(9, committing(empty, last.id, last.epoch, topic, 0, 5))
	last.send(last.at(leaveEpoch))
	t.Stable(classic, "classic", "range")
	t.Prepare(8, committing(offsets, "", simple, topic, 0, 1))

	for _, group := range []string{stable, reconciling, assigning, empty, classic, offsets, "unknown", ""} {
		t.AskEach("the group '"+group+"'", 0, 1, describeConsumerGroups(group))
	}
	t.AskEach("no group", 0, 1, describeConsumerGroups())
	several := describeConsumerGroups(empty, "unknown", classic, empty)
	several.IncludeAuthorizedOperations = true
	t.AskEach("several groups with authorized operations", 0, 1, several)
	for _, group := range []string{stable, empty, classic, offsets, "unknown"} {
		t.AskEach("the group '"+group+"'", 0, 6, describeGroups(group))
	}
	t.Ask("an empty group id", 6, describeGroups(""))
	operations := describeGroups(stable, offsets, "unknown")
	operations.IncludeAuthorizedOperations = true
	t.AskEach("authorized operations", 5, 6, operations)
	consumerListing(t)

	t.Prepare(9, committing(stable, member.id, member.epoch, topic, 0, 5))
	t.Prepare(9, committing(stable, member.id, member.epoch, other, 0, 6))
	both := deletingOffsets(stable, topic, 0, 1)
	both.Topics = append(both.Topics, deletingOffsets(stable, other, 0).Topics...)
	t.Ask("offsets of a subscribed topic and another", 0, both)
	t.Ask("the offsets that are left", 9, fetchingAll(stable))
	t.AskEach("groups with members", 0, 2, deleteGroups(stable, reconciling, assigning))
	member.send(member.at(staticLeaveEpoch))
	t.Ask("a group whose static member is away", 2, deleteGroups(stable))
	member.send(member.at(leaveEpoch))
	t.Ask("offsets of an empty group", 0, deletingOffsets(stable, topic, 0))
	t.ConsumerState("an empty group without offsets", stable)
	t.Ask("an empty group", 2, deleteGroups(empty))
	t.ConsumerState("a deleted group", empty)
	t.Ask("the offsets of a deleted group", 9, fetchingAll(empty))
	last.ask("a deleted group starts over", last.joining())
}

func consumerListing(t *Talk) {
	t.AskEach("all groups", 0, 5, listGroups())
	for _, states := range []string{"Stable", "Empty", "Reconciling", "Assigning", "PreparingRebalance", "Dead", "sTABLE", " empty ", "Stable,Assigning", "Nonsense"} {
		t.AskEach("states '"+states+"'", 4, 5, listGroups(strings.Split(states, ",")...))
	}
	for _, types := range []string{"consumer", "classic", "CONSUMER", " consumer", "share", "classic,consumer", "nonsense", "nonsense,classic", ""} {
		request := listGroups()
		request.TypesFilter = strings.Split(types, ",")
		t.Ask("types '"+types+"'", 5, request)
	}
	request := listGroups("Empty")
	request.TypesFilter = []string{"consumer"}
	t.Ask("a state and a type", 5, request)
}
