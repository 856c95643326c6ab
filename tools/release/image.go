package main

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"path/filepath"
	"strconv"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

const (
	imageUser = 65532
	// writableDir holds, in the output of build-static.sh, the directories that imageUser owns.
	writableDir = "writable"
)

// writeImage writes the image of the Dockerfile for each Linux platform as one OCI archive. It needs no
// container engine, because the image has no base.
func (d *dist) writeImage(ctx context.Context, w io.Writer) error {
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, p := range imagePlatforms() {
		image, err := d.image(ctx, p)
		if err != nil {
			return err
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: p.os, Architecture: p.arch}},
		})
	}
	var values struct {
		Image struct{ Repository string }
	}
	if err := d.readYAML(chartDir+"/values.yaml", &values); err != nil {
		return err
	}
	dir, err := layout.Write(filepath.Join(d.scratch, "oci"), empty.Index)
	if err != nil {
		return err
	}
	err = dir.AppendIndex(index, layout.WithAnnotations(map[string]string{
		"org.opencontainers.image.ref.name": d.productVersion(),
		// containerd and Docker import the image under this name, which is the chart's default.
		"io.containerd.image.name": cmp.Or(d.published.image, values.Image.Repository) + ":" + d.productVersion(),
	}))
	if err != nil {
		return err
	}
	entries, err := readTree(string(dir))
	if err != nil {
		return err
	}
	return writeTar(w, entries, d.time)
}

func (d *dist) image(ctx context.Context, p platform) (v1.Image, error) {
	layer, err := d.layer(ctx, p)
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	base, err = mutate.ConfigFile(base, &v1.ConfigFile{
		OS: p.os, Architecture: p.arch, Created: v1.Time{Time: d.time}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User: strconv.Itoa(imageUser), Entrypoint: []string{"/kaas"}, Env: []string{"PATH=/"},
			ExposedPorts: map[string]struct{}{"9092/tcp": {}},
			Labels: map[string]string{
				"org.opencontainers.image.source":   d.published.repository,
				"org.opencontainers.image.licenses": "Apache-2.0",
				"org.opencontainers.image.version":  d.productVersion(),
				"org.opencontainers.image.revision": d.commit,
			},
		},
	})
	if err != nil {
		return nil, err
	}
	return mutate.AppendLayers(base, layer)
}

func (d *dist) layer(ctx context.Context, p platform) (v1.Layer, error) {
	built, err := d.compile(ctx, "image", p)
	if err != nil {
		return nil, err
	}
	var entries []entry
	for _, e := range built {
		if name, ok := strings.CutPrefix(e.name, writableDir+"/"); ok {
			// Group 0 may write too: OpenShift and Bitnami's compose files run as other users in it.
			e = entry{name: name, mode: 0o775, owner: imageUser}
			if name == "tmp" {
				e.mode = 0o1777
			}
		}
		if e.name != writableDir {
			entries = append(entries, e)
		}
	}
	var content bytes.Buffer
	if err := writeTarGz(&content, entries, d.time); err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content.Bytes())), nil }
	return tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer))
}
