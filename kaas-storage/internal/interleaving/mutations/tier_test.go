package mutations

func tierRule(name, test, file, old, replacement string) mutation {
	return one("tiering: "+name, "TestTiered/"+test, engine+file, old, replacement).in(engine)
}

var tiering = []mutation{
	tierRule("unsynced records are uploaded", "sync", "tierupload.go", "up.p.committer.syncTo(ctx, bounds.HighWatermark)", "error(nil)"),
	tierRule("open transactions are uploaded", "transactions", "tierupload.go", "build(ctx, bounds.LastStable)", "build(ctx, bounds.HighWatermark)"),
	one("tiering: a failed PUT is committed", "TestTiering/retries", engine+"tierupload.go", "u.stored = err == nil", "u.stored = true").in(interleaving),
	one("tiering: an abandoned key is used again", "TestTiering/retries", engine+"tierupload.go", "up.pending, up.run = nil, 0", "up.pending = nil").in(interleaving),
	one("tiering: the sweep ignores the pending key", "TestTiering/retries", engine+"tiersweep.go", "pending.key == k", "false").in(interleaving),
	tierRule("the sweep ignores the manifest", "reads", "tiersweep.go", "w.p.manifest.holds(k)", "false"),
	{name: "tiering: the sweep judges before it lists", test: "TestSweepKeepsAnUploadBetweenItsPages", dir: engine, edits: []edit{
		{engine + "tiersweep.go", "type sweep struct {", "type sweep struct {\nearlier tierView"},
		{engine + "tiersweep.go", "&sweep{", "&sweep{earlier: v, "},
		{engine + "tiersweep.go", "w.p.manifest.holds(k)", "s.earlier.holds(k)"},
	}},
	// The check for restored volumes also spares an unknown epoch, so both must go.
	{name: "tiering: the sweep deletes higher epochs", test: "TestDeposedLeaderKeepsObjectsOfItsSuccessor", dir: engine, edits: []edit{
		{engine + "tiersweep.go", "k.Epoch > w.p.claim.epoch || ", ""},
		{engine + "tiersweep.go", "k.End > max(end,", "end >= 0 && k.End > max(end,"},
	}},
	one("tiering: files go before the claim check", "TestDeposedLeaderKeepsFilesOfItsSuccessor", engine+"tier.go", "m.setTiers(v)",
		"m.setTiers(v); for _, s := range t.p.detachBelow(v.localStart()) { t.p.dir.Remove(s.log.name.String()) }").in(engine),
	one("tiering: a copy expires segments", "TestOnlyTheOwnerExpiresRemoteSegments", engine+"tierretention.go", "Following() && t.ownsStore()", "Following()").in(engine),
	tierRule("files go without a listing", "missing", "tierlocal.go", "(ctx, v, listed, start)", "(ctx, v, start, start)"),
	one("tiering: an upload to another store counts", "TestStoreIsVerified", engine+"tierupload.go", "up.tier.verifyStore(ctx)", "nil").in(engine),
	one("tiering: files go by the listing of another store", "TestStoreIsVerified", engine+"tierlocal.go", "err := t.verifyStore(ctx)", "err := error(nil)").in(engine),
	one("tiering: objects of another store are deleted", "TestStoreIsVerified", engine+"tiersweep.go", "err = w.tier.verifyStore(ctx)", "err = nil").in(engine),
	one("tiering: a missing segment expires with the next", "TestRetentionKeepsAnUnexpiredMissingObject", engine+"tierretention.go",
		"next.Position, newest)", "next.Position, min(newest, next.Timestamp))").in(engine),
	one("tiering: a lookup forgets earlier evictions", "TestLocalLookupNeedsNoStore", engine+"tierstate.go", "v.maxTimestampBelow(v.remoteEnd())", "0").in(engine),
	tierRule("files expire before older segments", "retention", "remove.go", " || p.tier.current().needsStore()", ""),
	tierRule("records of a later snapshot are deleted", "restore", "tiersweep.go", "k.End > max(end, w.p.manifest.LogStart)", "end < -1"),
	tierRule("one setting drops the runs", "disabling", "tier.go", " && c.DeleteOnDisable", ""),
	tierRule("a log with runs is compacted", "disabling", "tier.go", " && len(t.current().Runs) == 0 }", " }"),
	tierRule("aborts are read from removed files", "transactions", "abortedindex.go", "min(to, v.remoteEnd())", "0"),
}
