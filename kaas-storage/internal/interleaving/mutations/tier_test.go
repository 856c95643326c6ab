package mutations

func tierRule(name, test, file, old, replacement string) mutation {
	return one("tiering: "+name, "TestTiered/"+test, engine+file, old, replacement).in(enginetest)
}

var tiering = []mutation{
	tierRule("unsynced records are uploaded", "sync", "tierupload.go", "up.p.committer.syncTo(ctx, bounds.HighWatermark)", "error(nil)"),
	tierRule("open transactions are uploaded", "transactions", "tierupload.go", "build(ctx, bounds.LastStable)", "build(ctx, bounds.HighWatermark)"),
	one("tiering: a failed PUT is committed", "TestTiering/retries", engine+"tierupload.go", "u.stored = err == nil", "u.stored = true").in(interleaving),
	one("tiering: an abandoned key is used again", "TestTiering/retries", engine+"tierupload.go", "up.run = 0", "").in(interleaving),
	one("tiering: the sweep ignores the pending key", "TestTiering/retries", engine+"tiersweep.go", "pending.key == k", "false").in(interleaving),
	tierRule("the sweep ignores the manifest", "reads", "tiersweep.go", "w.p.checkpointer.manifest.Contains(k)", "false"),
	{name: "tiering: the sweep judges before it lists", test: "TestSweepKeepsAnUploadBetweenItsPages", dir: enginetest, edits: []edit{
		{engine + "tiersweep.go", "type sweep struct {", "type sweep struct {\nearlier manifest.TierView"},
		{engine + "tiersweep.go", "&sweep{", "&sweep{earlier: v, "},
		{engine + "tiersweep.go", "w.p.checkpointer.manifest.Contains(k)", "s.earlier.Contains(k)"},
	}},
	// The check for restored volumes also spares an unknown epoch, so both must go.
	{name: "tiering: the sweep deletes higher epochs", test: "TestDeposedLeaderKeepsObjectsOfItsSuccessor", dir: enginetest, edits: []edit{
		{engine + "tiersweep.go", "k.Epoch > w.p.claim.Epoch || ", ""},
		{engine + "tiersweep.go", "k.End > max(end,", "end >= 0 && k.End > max(end,"},
	}},
	one("tiering: files go before the claim check", "TestDeposedLeaderKeepsFilesOfItsSuccessor", engine+"tier.go", "m.SetTiers(v)",
		"m.SetTiers(v); for _, s := range t.p.remover.detachBelow(v.FirstLocal()) { t.p.dir.Remove(s.Log.Name.String()) }").in(enginetest),
	{name: "tiering: a copy expires segments", test: "TestOnlyTheOwnerExpiresRemoteSegments", dir: enginetest, edits: []edit{
		{engine + "tierretention.go", "Following() && t.ownsStore()", "Following()"},
		{engine + "tier.go", "cleansLike(judged) || !t.ownsStore()", "cleansLike(judged)"},
	}},
	tierRule("files go without a listing", "missing", "tierretention.go", "(ctx, v, listed, start)", "(ctx, v, start, start)"),
	one("tiering: an upload to another store counts", "TestStoreIsVerified", engine+"tierupload.go", "up.tier.verifyStore(ctx)", "nil").in(enginetest),
	one("tiering: files go by the listing of another store", "TestStoreIsVerified", engine+"tierretention.go", "err := t.verifyStore(ctx)", "err := error(nil)").in(enginetest),
	one("tiering: objects of another store are deleted", "TestStoreIsVerified", engine+"tiersweep.go", "err = w.tier.verifyStore(ctx)", "err = nil").in(enginetest),
	one("tiering: a missing segment expires with the next", "TestRetentionKeepsAnUnexpiredMissingObject", engine+"tierretention.go",
		"next.Position, newest)", "next.Position, min(newest, next.Timestamp))").in(enginetest),
	one("tiering: a lookup forgets earlier evictions", "TestLocalLookupNeedsNoStore", engine+"internal/manifest/tiers.go", "v.MaxTimestampBelow(v.RemoteEnd())", "0").in(enginetest),
	tierRule("files expire before older segments", "retention", "retention.go", " || r.p.tier.current().NeedsStore()", ""),
	tierRule("records of a later snapshot are deleted", "restore", "tiersweep.go", "k.End > max(end, w.p.checkpointer.manifest.LogStart)", "end < -1"),
	tierRule("one setting drops the runs", "disabling", "tier.go", " && c.DeleteOnDisable", ""),
	tierRule("a log with runs is compacted", "disabling", "tier.go", " && len(t.current().Runs) == 0 }", " }"),
	tierRule("aborts are read from removed files", "transactions", "read.go", "min(to, v.RemoteEnd())", "0"),
}
