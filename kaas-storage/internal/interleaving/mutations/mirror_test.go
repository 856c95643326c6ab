package mutations

const (
	interleaving = engine + "internal/interleaving"
	enginetest   = engine + "internal/enginetest"
)

var mirrors = []mutation{
	one("mirror: a gap gets no filler", "TestMirror/gaps",
		engine+"mirrorappend.go", "p.mirror.fillLocked(b.BaseOffset(), b.MaxTimestamp(), config, now)", "").in(interleaving),
	one("mirror: a takeover does not learn of fillers", "TestMirror/gaps",
		recovery+"tail.go", "t.Mirror.Note(b)", "if !b.Filler() { t.Mirror.Note(b) }").in(interleaving),
	one("mirror: producers write before the promotion", "TestMirror/gaps",
		engine+"append.go", "p.Following() {\n\t\treturn Ticket{}, cmp.Or(p.err, ErrFollowing)\n\t}\n\tif", "false {\n}\nif").in(interleaving),
	one("mirror: the manifest of a reset keeps the producers", "TestMirror/log_start",
		engine+"mirrorappend.go", "next.Producers = nil", "").in(interleaving),
	one("mirror: the manifest of a reset keeps the records", "TestMirror/log_start",
		engine+"mirrorappend.go", "next.LogStart = end", "").in(interleaving),
	one("mirror: the source writes after the promotion", "TestMirror/stale",
		engine+"mirrorappend.go", "m.state.Phase != manifest.PhaseCopying", "false").in(interleaving),
	one("mirror: markers precede the sealed manifest", "TestMirror/promotion",
		engine+"mirroring.go", "len(aborts) > 0", "false").in(interleaving),
	one("mirror: a promotion aborts nothing", "TestMirror/promotion",
		engine+"mirroring.go", "m.endProducers(aborts)", "m.endProducers(nil)").in(interleaving),
	one("mirror: a promotion keeps the producers", "TestMirror/promotion",
		engine+"mirroring.go", "clear(m.p.producers)", "").in(interleaving),
	one("mirror: a promotion is not in the manifest", "TestMirror/promotion",
		engine+"mirroring.go", "next.Mirror.Phase = manifest.PhasePromoted", "").in(interleaving),
	one("mirror: a batch overtakes one that waits for the promotion", "TestPromotionKeepsAProducerInOrder",
		engine+"producers.go", "!p.admission.first.MayBegin(b, pipelined, now)", "false").in(enginetest),
	one("mirror: tombstones are missed", "TestMirrorThatMayMissTombstones",
		engine+"mirrorappend.go", "config.Compact && (", "false && (").in(enginetest),
}
