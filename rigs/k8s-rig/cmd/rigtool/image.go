package main

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

const nonroot = 65532

// image writes an image archive: from scratch, one uncompressed layer, run as an unprivileged user.
// The first file becomes the entrypoint. Each further SRC[:DST] (a file or a folder, DST absolute)
// is added at DST, or at /NAME without one. The same input gives the same image id.
func image(args []string) error {
	if err := want(args, 3, "rigtool image OUT.tar REF BINARY [SRC[:DST]]..."); err != nil {
		return err
	}
	tag, err := name.NewTag(args[1])
	if err != nil {
		return err
	}
	entry := "/" + filepath.Base(args[2])
	layer, err := layerOf(args[2], entry, args[3:])
	if err != nil {
		return err
	}
	built, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		OS: "linux", Architecture: "amd64", RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User: fmt.Sprintf("%d:%[1]d", nonroot), Entrypoint: []string{entry}, WorkingDir: "/", Env: []string{"PATH=/", "HOME=/tmp"},
		},
	})
	if err != nil {
		return err
	}
	if built, err = mutate.AppendLayers(built, static.NewLayer(layer, types.DockerUncompressedLayer)); err != nil {
		return err
	}
	id, err := built.ConfigName()
	if err != nil {
		return err
	}
	fmt.Println(fullName(tag), id)
	return tarball.WriteToFile(args[0], tag, built)
}

// reference prints the full name of an image.
func reference(args []string) error {
	if err := want(args, 1, "rigtool reference REF"); err != nil {
		return err
	}
	tag, err := name.NewTag(args[0])
	if err == nil {
		fmt.Println(fullName(tag))
	}
	return err
}

// fullName spells a tag as the kubelet asks for it, which omits "index." from the default registry.
func fullName(tag name.Tag) string {
	if tag.RegistryStr() == name.DefaultRegistry {
		return strings.TrimPrefix(tag.Name(), "index.")
	}
	return tag.Name()
}
