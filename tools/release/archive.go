package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// entry is a file or directory in an archive. It takes no time or owner from the build machine, so
// that two builds of one commit have the same checksums.
type entry struct {
	name   string
	source string // the path of the content; empty for a directory
	mode   int64
	owner  int
}

// readTree lists what is below dir, in lexical order.
func readTree(dir string) ([]entry, error) {
	var entries []entry
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		e := entry{name: name, mode: 0o755}
		if !d.IsDir() {
			e.source = filepath.Join(dir, name)
		}
		entries = append(entries, e)
		return nil
	})
	return entries, err
}

func writeTar(w io.Writer, entries []entry, modified time.Time) error {
	archive := tar.NewWriter(w)
	for _, e := range entries {
		header := &tar.Header{Typeflag: tar.TypeDir, Name: e.name + "/", Mode: e.mode, Uid: e.owner, ModTime: modified}
		var content []byte
		if e.source != "" {
			var err error
			if content, err = os.ReadFile(e.source); err != nil {
				return err
			}
			header.Typeflag, header.Name, header.Size = tar.TypeReg, e.name, int64(len(content))
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(content); err != nil {
			return err
		}
	}
	return archive.Close()
}

func writeTarGz(w io.Writer, entries []entry, modified time.Time) error {
	compressed := gzip.NewWriter(w)
	return errors.Join(writeTar(compressed, entries, modified), compressed.Close())
}

func writeZip(w io.Writer, files []entry, modified time.Time) error {
	archive := zip.NewWriter(w)
	for _, e := range files {
		content, err := os.ReadFile(e.source)
		if err != nil {
			return err
		}
		header := &zip.FileHeader{Name: e.name, Method: zip.Deflate, Modified: modified}
		header.SetMode(fs.FileMode(e.mode))
		file, err := archive.CreateHeader(header)
		if err != nil {
			return err
		}
		if _, err := file.Write(content); err != nil {
			return err
		}
	}
	return archive.Close()
}
