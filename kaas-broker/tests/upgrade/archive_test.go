package upgrade

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// pack archives a directory. Git would lose its empty directories, which are fencing tokens and
// counters, and would store the zeros behind the end of each log.
func pack(t *testing.T, dir string) []byte {
	t.Helper()
	var packed bytes.Buffer
	compressor, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	must.Succeed(t, err)
	archive := tar.NewWriter(compressor)
	must.Succeed(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		info, err := entry.Info()
		must.Succeed(t, err)
		header := &tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}
		var content []byte
		if !entry.IsDir() {
			content, err = os.ReadFile(filepath.Join(dir, name))
			must.Succeed(t, err)
			header.Typeflag, header.Size = tar.TypeReg, int64(len(content))
		}
		must.Succeed(t, archive.WriteHeader(header))
		_, err = archive.Write(content)
		return err
	}))
	must.Succeed(t, errors.Join(archive.Close(), compressor.Close()))
	return packed.Bytes()
}

// unpack restores an archive with the modification times of its files.
func unpack(t *testing.T, packed []byte, dir string) {
	t.Helper()
	decompressor, err := gzip.NewReader(bytes.NewReader(packed))
	must.Succeed(t, err)
	root, err := os.OpenRoot(dir)
	must.Succeed(t, err)
	defer root.Close()
	archive := tar.NewReader(decompressor)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		must.Succeed(t, err)
		if header.Typeflag == tar.TypeDir {
			must.Succeed(t, root.Mkdir(header.Name, header.FileInfo().Mode().Perm()))
			continue
		}
		content, err := io.ReadAll(archive)
		must.Succeed(t, err)
		must.Succeed(t, root.WriteFile(header.Name, content, header.FileInfo().Mode().Perm()))
		must.Succeed(t, root.Chtimes(header.Name, header.ModTime, header.ModTime))
	}
}
