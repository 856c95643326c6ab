// Command passthrough mounts a directory through FUSE, and lets the kernel cache all that it can:
// names, attributes, pages and listings. Two such mounts are two clients that never tell each other
// of a change. The tests of kaas-storage/internal/assumptions run it in a guest of the NFS rig.
//
//	passthrough [-writeback] [-fallocate=false] DIRECTORY MOUNTPOINT...
//
// It returns when all mounts are unmounted.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

func main() {
	writeBack := flag.Bool("writeback", false, "use the kernel's write-back cache")
	fallocate := flag.Bool("fallocate", true, "support fallocate")
	flag.Parse()
	if flag.NArg() < 2 {
		log.Fatal("usage: passthrough [flags] DIRECTORY MOUNTPOINT...")
	}
	syscall.Umask(0) // the kernel has applied the umask of each caller
	var servers []*fuse.Server
	for _, point := range flag.Args()[1:] {
		server, err := mount(flag.Arg(0), point, *writeBack, *fallocate)
		if err != nil {
			log.Fatalf("%s: %v", point, err)
		}
		servers = append(servers, server)
	}
	fmt.Fprintln(os.Stdout, "mounted")
	for _, server := range servers {
		server.Wait()
	}
}

func mount(directory, point string, writeBack, fallocate bool) (*fuse.Server, error) {
	root, err := fs.NewLoopbackRoot(directory)
	if err != nil {
		return nil, err
	}
	options := &fuse.MountOptions{
		Name:                 "passthrough",
		DirectMountStrict:    true,
		AllowOther:           true,
		Options:              []string{"default_permissions"},
		DisabledCapabilities: fuse.CAP_PASSTHROUGH, // which would bypass the mount's page cache
		ExtraCapabilities:    fuse.CAP_ASYNC_DIO,   // as libfuse does
	}
	if writeBack {
		options.ExtraCapabilities |= fuse.CAP_WRITEBACK_CACHE
	}
	timeout := time.Hour
	raw := fs.NewNodeFS(root, &fs.Options{AttrTimeout: &timeout, EntryTimeout: &timeout, NegativeTimeout: &timeout})
	server, err := fuse.NewServer(&caching{RawFileSystem: raw, fallocate: fallocate}, point, options)
	if err != nil {
		return nil, err
	}
	go server.Serve()
	return server, server.WaitMount()
}

// caching asks the kernel to keep pages and listings from one open to the next.
type caching struct {
	fuse.RawFileSystem

	fallocate bool
}

func (c *caching) Open(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	status := c.RawFileSystem.Open(cancel, in, out)
	out.OpenFlags |= fuse.FOPEN_KEEP_CACHE
	return status
}

func (c *caching) OpenDir(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	status := c.RawFileSystem.OpenDir(cancel, in, out)
	out.OpenFlags |= fuse.FOPEN_KEEP_CACHE | fuse.FOPEN_CACHE_DIR
	return status
}

func (c *caching) Fallocate(cancel <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	if !c.fallocate {
		return fuse.ENOSYS
	}
	return c.RawFileSystem.Fallocate(cancel, in)
}
