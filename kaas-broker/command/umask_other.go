//go:build !unix

package command

func unmaskGroup() {}
