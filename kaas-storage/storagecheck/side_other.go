//go:build !linux

package storagecheck

func clientID(string) string { return "" }
