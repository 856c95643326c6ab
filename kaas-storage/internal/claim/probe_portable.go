//go:build darwin || kaas_portable

package claim

// AlwaysProbe says that a log without a volume needs CheckFencing too. The claim check of the portable
// backend relies on lookups through a removed directory, which POSIX leaves open.
const AlwaysProbe = true
