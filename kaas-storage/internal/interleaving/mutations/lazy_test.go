package mutations

func lazyRule(name, test, file, old, replacement string) mutation {
	return one("lazy takeovers: "+name, test, file, old, replacement).in(enginetest)
}

var lazyTakeovers = []mutation{
	lazyRule("a tail is served without a manifest", "TestTakeoverIsNotLazy/tail", recovery+"lazy.go", "t.Tail.End != old.RecoveryPoint, ", ""),
	lazyRule("an epoch may lie in between", "TestTakeoverIsNotLazy/failed_takeover", recovery+"lazy.go",
		"case !t.Claim.FollowsLeader, old.Epoch != t.Claim.Epoch-1:", "case false:"),
	lazyRule("a mirror is lazy", "TestTakeoverIsNotLazy/mirror", recovery+"lazy.go", "case old.Mirror.Following():", "case false:"),
	lazyRule("the old manifest is not synced", "TestLazyLogStartSurvivesAServerCrash", recovery+"lazy.go", "dir.Sync() != nil", "false"),
	lazyRule("the old manifest is not read again", "TestLazyLogStartSurvivesAServerCrash", recovery+"lazy.go",
		"bytes.Equal(first, second)", "bytes.Equal(first, second) || true"),
	lazyRule("a commit precedes the manifest", "TestLazyPartitionCompletesBeforeAChange/append", engine+"committer.go",
		"c.p.completion.await(c.p.engine.ctx)", "error(nil)"),
	lazyRule("maintenance precedes the manifest", "TestLazyPartitionCompletesBeforeAChange", engine+"checkpointer.go",
		"c.p.completion.await(ctx)", "error(nil)"),
	lazyRule("garbage goes before the manifest", "TestLazyTakeoverCompletesAfterTheFailover", engine+"remover.go",
		"r.p.completion.await(r.p.engine.ctx) != nil", "false"),
	lazyRule("the claim is not checked after the manifest", "TestReplacedLazyLeaderAcknowledgesNothing", engine+"completion.go",
		"return c.p.claim.Check()", "return nil"),
}
