//go:build !unix

package drill

import "os/exec"

func detach(*exec.Cmd) {}
