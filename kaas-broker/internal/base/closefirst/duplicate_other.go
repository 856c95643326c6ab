//go:build !linux

package closefirst

func duplicate(uintptr, int) int { return 0 }

func closeDuplicate(int) {}
