package mutations

const writeBuffer = engine + "internal/segment/buffer.go"

func bufferRule(name, test, file, old, replacement string) mutation {
	return one("write buffer: "+name, test, file, old, replacement).in(enginetest)
}

var buffers = []mutation{
	bufferRule("a group without a journal entry is buffered", "TestAcknowledgedWithoutASyncSurvivesAKill",
		engine+"commitwrite.go", "kind == journaled && ", ""),
	bufferRule("a write overtakes the buffer", "TestGroupBeyondTheBudgetFollowsTheBuffer", engine+"commitwrite.go", "g.segment.Flush()", "error(nil)"),
	bufferRule("a sync omits the buffer", "TestBufferedAndWrittenGroupsAlternate", engine+"internal/segment/write.go", "s.Flush()", "error(nil)"),
	bufferRule("a failed write is ignored", "TestFailedWriteOfABufferEndsTheLeadership", writeBuffer, "_, f.failed = ", "_, _ = "),
	bufferRule("buffered bytes are sent from the file", "TestSectionAcrossTheStartOfTheBuffer", engine+"section.go",
		"segment.Descriptor(s.file, s.fileEnd())", "s.file.OSFile()"),
	bufferRule("an idle partition keeps its buffer", "TestBuffersAreSyncedWithinAMinute", engine+"commitbuffer.go", "c.syncSoonLocked()", ""),
	bufferRule("a busy partition keeps its buffer", "TestBusyPartitionSyncsItsBuffer", engine+"commitbuffer.go", "c.unsynced.bufferExpired || ", ""),
	bufferRule("the budget has no limit", "TestBufferBudget", writeBuffer, "b.bytes.Add(bytes) > b.Limit", "b.bytes.Add(bytes) < 0"),
	bufferRule("an epoch leaves no record beside an older manifest", "TestLostManifestIsNoticedWithABuffer", engine+"commitbuffer.go",
		" || c.needsEvidence.Load()", ""),
	bufferRule("the journal's length is not recorded", "TestJournalThatLosesItsEndAfterAKill", journal+"writer.go",
		"w.recordLength(c)", "nil").in(engine + "internal/damage"),
}
