package mutations

// onRig is the package whose tests need a running rigs/nfs-rig, with its default server and kernel.
const onRig = engine + "internal/assumptions"

func clientRule(name, test, file, old, replacement string) mutation {
	return one("clients: "+name, "TestAssumption"+test+"OnNFS", engine+"vfs/"+file, old, replacement).in(onRig)
}

var clients = []mutation{
	clientRule("a takeover trusts the size", "TakeoverFindsTheEnd", "direct.go", "end, err := f.readEnd(reported)",
		"end := &fileEnd{from: reported}\nif f.end.Store(end); true {\nreturn reported, nil\n}"),
	clientRule("a direct read uses the cache", "DirectReadsReachTheServer", "oscache_linux.go", `setFlags("read", unix.O_DIRECT)`, `setFlags("read", 0)`),
	clientRule("a drop is not confirmed", "MincoreSeesPagesThatStay", "oscache_linux.go", " && c.noPages(size)", ""),
	clientRule("a listing is not dropped", "ListingReachesTheServer", "oslist_linux.go", `_ = fresh.dropCachedPages("list")`, ""),
	clientRule("stale names are not corrected", "ListingRefreshesNames", "oslist_linux.go", "err == nil && found.staleName", "false"),
	clientRule("an open accepts a delegation", "FilesAreNotDelegated", "system_linux.go", "flags|unix.O_DIRECT, mode", "flags, mode"),
}
