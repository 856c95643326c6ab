//go:build !darwin && !kaas_portable

package claim

// AlwaysProbe says that a log without a volume needs CheckFencing too. On Linux, local file systems
// fence, and Remove tests the others.
const AlwaysProbe = false
