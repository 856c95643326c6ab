// Package assumptions tests what the engine assumes of the kernel's clients for NFS, CephFS and FUSE.
// It has only tests, which need a running rigs/nfs-rig. DESIGN.md lists them.
//
// A test is one function that describes what several machines do. The test binary copies itself to
// the rig's machines, and runs the same function in each. A process there performs only its own
// steps, each when the host tells it to. So variables that a step sets exist only on its machine,
// and code outside of a step must take the same path everywhere.
package assumptions
