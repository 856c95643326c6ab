package main

import (
	"archive/tar"
	"bytes"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// layerOf packs the files with fixed owners and no times.
func layerOf(binary, entry string, more []string) ([]byte, error) {
	var buf bytes.Buffer
	l := layerWriter{tar: tar.NewWriter(&buf), dirs: map[string]bool{".": true}}
	if err := l.dir("tmp", 0o1777); err != nil {
		return nil, err
	}
	passwd := fmt.Appendf(nil, "root:x:0:0:root:/:/\nnonroot:x:%d:%d:nonroot:/tmp:/\n", nonroot, nonroot)
	if err := l.file("etc/passwd", 0o644, passwd); err != nil {
		return nil, err
	}
	program, err := os.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	if err := l.file(strings.TrimPrefix(entry, "/"), 0o755, program); err != nil {
		return nil, err
	}
	for _, m := range more {
		src, dst, ok := strings.Cut(m, ":")
		if !ok {
			dst = "/" + filepath.Base(src)
		}
		if !path.IsAbs(dst) {
			return nil, fmt.Errorf("%s: the path in the image must begin with /", m)
		}
		if err := l.tree(src, dst); err != nil {
			return nil, err
		}
	}
	if err := l.tar.Close(); err != nil {
		return nil, err
	}
	return buf.Bytes(), nil
}

// layerWriter writes the entries of a layer, each after its parent directories.
type layerWriter struct {
	tar  *tar.Writer
	dirs map[string]bool // already written
}

func (l layerWriter) dir(name string, mode int64) error {
	if l.dirs[name] {
		return nil
	}
	l.dirs[name] = true
	if err := l.dir(path.Dir(name), 0o755); err != nil {
		return err
	}
	return l.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: mode})
}

func (l layerWriter) file(name string, mode int64, data []byte) error {
	if err := l.dir(path.Dir(name), 0o755); err != nil {
		return err
	}
	if err := l.tar.WriteHeader(&tar.Header{Name: name, Mode: mode, Size: int64(len(data))}); err != nil {
		return err
	}
	_, err := l.tar.Write(data)
	return err
}

// tree adds the file or folder src at the absolute path dst.
func (l layerWriter) tree(src, dst string) error {
	return filepath.Walk(src, func(p string, info os.FileInfo, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(src, p)
		if err != nil {
			return err
		}
		name := path.Join(".", dst, filepath.ToSlash(rel))
		switch {
		case info.IsDir():
			return l.dir(name, 0o755)
		case info.Mode().IsRegular():
			data, err := os.ReadFile(p)
			if err != nil {
				return err
			}
			return l.file(name, 0o644|int64(info.Mode().Perm()&0o111), data)
		}
		return fmt.Errorf("%s: neither a file nor a folder", p)
	})
}
