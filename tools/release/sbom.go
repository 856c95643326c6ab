package main

import (
	"context"
	"debug/buildinfo"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// writeSBOM lists, in the CycloneDX format, every module that the linker put into any program of
// the release.
func (d *dist) writeSBOM(_ context.Context, w io.Writer) error {
	found := map[string]cdx.Component{}
	add := func(path, version string) {
		// Siblings are built from the working tree, which has the code of their tags.
		if dir, ok := strings.CutPrefix(path, pathPrefix); ok {
			version = d.versions[dir]
		}
		url := "pkg:golang/" + path + "@" + strings.ReplaceAll(version, "+", "%2B")
		found[url] = cdx.Component{BOMRef: url, Type: cdx.ComponentTypeLibrary, Name: path, Version: version, PackageURL: url}
	}
	for _, program := range d.programs {
		info, err := buildinfo.ReadFile(program)
		if err != nil {
			return err
		}
		add("stdlib", strings.TrimPrefix(info.GoVersion, "go"))
		add(info.Main.Path, info.Main.Version)
		for _, dependency := range info.Deps {
			add(dependency.Path, dependency.Version)
		}
	}
	var components []cdx.Component
	for _, url := range slices.Sorted(maps.Keys(found)) {
		components = append(components, found[url])
	}
	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{
		Timestamp: d.time.Format(time.RFC3339),
		Component: &cdx.Component{Type: cdx.ComponentTypeApplication, Name: "kaas", Version: d.versions[product]},
	}
	bom.Components = &components
	return cdx.NewBOMEncoder(w, cdx.BOMFileFormatJSON).SetPretty(true).Encode(bom)
}
