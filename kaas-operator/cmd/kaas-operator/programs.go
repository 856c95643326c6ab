package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
)

// copyPrograms copies kaas and kaas-operator from the directory of this program. The pod of a backup
// runs them in restic's image, and the image of kaas has no cp.
func copyPrograms(target string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(target, 0o755); err != nil {
		return err
	}
	return errors.Join(copyProgram(filepath.Join(filepath.Dir(self), "kaas"), target), copyProgram(self, target))
}

func copyProgram(path, target string) error {
	source, err := os.Open(path)
	if err != nil {
		return err
	}
	defer source.Close()
	copied, err := os.OpenFile(filepath.Join(target, filepath.Base(path)), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(copied, source)
	return errors.Join(err, copied.Close())
}
