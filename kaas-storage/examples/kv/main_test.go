package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestValuesOutliveCompactions(t *testing.T) {
	disk := vfs.NewMem(0)
	expect := func(want string, args ...string) {
		t.Helper()
		var out strings.Builder
		if err := run(t.Context(), disk, args, &out); err != nil {
			out.WriteString(err.Error())
		}
		if out.String() != want {
			t.Errorf("%q printed %q, want %q", args, &out, want)
		}
	}
	expect("", "set", "empty", "")
	expect("", "set", "deleted", "1")
	expect("", "delete", "deleted")
	for i := range 40 {
		expect("", "set", "counter", fmt.Sprint(i))
	}
	expect("39\n", "get", "counter")
	expect("\n", "get", "empty")
	expect(`"deleted" is not set`, "get", "deleted")
	expect(errUsage.Error(), "set", "counter")
}
