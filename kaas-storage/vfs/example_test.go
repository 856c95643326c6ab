package vfs_test

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func ExampleWriteFileAtomic() {
	fsys := vfs.NewMem(1 << 20)
	dir, err := fsys.OpenDir(".")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer dir.Close()
	if err := vfs.WriteFileAtomic(dir, "manifest", []byte("version 1")); err != nil {
		fmt.Println(err)
		return
	}
	data, err := vfs.ReadFile(dir, "manifest", 1024)
	fmt.Printf("%s %v\n", data, err)
	// Output: version 1 <nil>
}

func ExampleClaim() {
	fsys := vfs.NewMem(1 << 20)
	dir, _ := fsys.OpenDir(".")
	defer dir.Close()
	_ = dir.Mkdir("leader.00000001")
	claim, _ := dir.OpenClaim("leader.00000001")
	defer claim.Close()
	fmt.Println(claim.Check())
	_ = dir.Rmdir("leader.00000001")
	fmt.Println(errors.Is(claim.Check(), vfs.ErrUnlinked))
	// Output:
	// <nil>
	// true
}
