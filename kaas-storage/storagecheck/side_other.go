//go:build !linux

package storagecheck

import "os"

func clientID(string) string { return "" }

func dropPagesOf(*os.File) error { return nil }
