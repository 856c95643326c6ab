package main

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const (
	nonroot     = 65532
	mediaPrefix = "application/vnd.oci.image."
)

// image writes an OCI image archive: from scratch, one uncompressed layer, run as an unprivileged
// user. The first file becomes the entrypoint. Each further SRC[:DST] (a file or a folder, DST
// absolute) is added at DST, or at /NAME without one. The same input gives the same digest.
func image(args []string) error {
	if err := want(args, 3, "rigtool image OUT.tar REF BINARY [SRC[:DST]]..."); err != nil {
		return err
	}
	ref, entry := fullRef(args[1]), "/"+filepath.Base(args[2])
	layer, err := layerOf(args[2], entry, args[3:])
	if err != nil {
		return err
	}
	files := layout{"oci-layout": []byte(`{"imageLayoutVersion":"1.0.0"}`)}
	manifest, err := files.addImage(layer, entry)
	if err != nil {
		return err
	}
	manifest.Platform = map[string]string{"architecture": "amd64", "os": "linux"}
	manifest.Annotations = map[string]string{"io.containerd.image.name": ref}
	files["index.json"], err = json.Marshal(map[string]any{
		"schemaVersion": 2,
		"mediaType":     mediaPrefix + "index.v1+json",
		"manifests":     []descriptor{manifest},
	})
	if err != nil {
		return err
	}
	if err := files.write(args[0]); err != nil {
		return err
	}
	fmt.Println(ref, manifest.Digest)
	return nil
}

type descriptor struct {
	MediaType   string            `json:"mediaType"`
	Digest      string            `json:"digest"`
	Size        int               `json:"size"`
	Platform    map[string]string `json:"platform,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

// layout holds the files of an OCI image layout by their paths.
type layout map[string][]byte

func (l layout) addBlob(mediaType string, data []byte) descriptor {
	sum := sha256.Sum256(data)
	digest := hex.EncodeToString(sum[:])
	l["blobs/sha256/"+digest] = data
	return descriptor{MediaType: mediaPrefix + mediaType, Digest: "sha256:" + digest, Size: len(data)}
}

// addImage adds a layer with its configuration and manifest, and returns the manifest's descriptor.
func (l layout) addImage(layer []byte, entry string) (descriptor, error) {
	added := l.addBlob("layer.v1.tar", layer)
	config, err := json.Marshal(map[string]any{
		"architecture": "amd64",
		"os":           "linux",
		"config": map[string]any{
			"User":       fmt.Sprintf("%d:%d", nonroot, nonroot),
			"Entrypoint": []string{entry},
			"WorkingDir": "/",
			"Env":        []string{"PATH=/", "HOME=/tmp"},
		},
		"rootfs": map[string]any{"type": "layers", "diff_ids": []string{added.Digest}},
	})
	if err != nil {
		return descriptor{}, err
	}
	manifest, err := json.Marshal(map[string]any{
		"schemaVersion": 2,
		"mediaType":     mediaPrefix + "manifest.v1+json",
		"config":        l.addBlob("config.v1+json", config),
		"layers":        []descriptor{added},
	})
	if err != nil {
		return descriptor{}, err
	}
	return l.addBlob("manifest.v1+json", manifest), nil
}

// write writes the layout as a tar archive.
func (l layout) write(file string) error {
	var archive bytes.Buffer
	tw := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(l)) {
		if err := tw.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(l[name]))}); err != nil {
			return err
		}
		if _, err := tw.Write(l[name]); err != nil {
			return err
		}
	}
	if err := tw.Close(); err != nil {
		return err
	}
	return os.WriteFile(file, archive.Bytes(), 0o644)
}

// reference prints the full name of an image.
func reference(args []string) error {
	if err := want(args, 1, "rigtool reference REF"); err != nil {
		return err
	}
	fmt.Println(fullRef(args[0]))
	return nil
}

// fullRef spells a reference as the kubelet will ask for it: 'web:1' is
// docker.io/library/web:1.
func fullRef(ref string) string {
	first, _, slash := strings.Cut(ref, "/")
	switch {
	case !slash:
		ref = "docker.io/library/" + ref
	case !strings.ContainsAny(first, ".:") && first != "localhost":
		ref = "docker.io/" + ref
	}
	if !strings.Contains(path.Base(ref), ":") {
		ref += ":latest"
	}
	return ref
}
