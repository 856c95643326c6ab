//go:build unix

package command

import "syscall"

// unmaskGroup clears the group's bits of the umask, which is 022 in containers. A chmod after each
// creation would cost a call to the file server, and a crash could come between the two.
func unmaskGroup() { syscall.Umask(syscall.Umask(0o077) &^ 0o070) }
