package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"debug/buildinfo"
	"errors"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	cdx "github.com/CycloneDX/cyclonedx-go"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

const publishedManual = "https://example.com/acme/kaas/blob/main/docs"

// TestReleaseOfACleanClone copies dist/ to KAAS_DIST, if that is set, for
// scripts/test-packaged-chart.sh.
func TestReleaseOfACleanClone(t *testing.T) {
	clone := unreleasedCopy(t)
	publishFrom(t, "REPOSITORY_URL=https://example.com/acme/kaas REGISTRY=localhost/acme")
	clone.run(t, "make release")
	contains(t, clone.run(t, "tar -xzOf dist/kaas-*.tgz kaas/values.yaml"), "repository: localhost/acme/kaas", publishedManual)
	contains(t, clone.run(t, "tar -xOf dist/*_image.oci.tar index.json"), "localhost/acme/kaas:")
	r := open(t, clone) // fails if the release has left changes
	name := r.path("dist", "kaas_"+r.productVersion())
	if got := len(strings.Fields(clone.run(t, "git tag --points-at HEAD"))); got != len(r.versions) {
		t.Errorf("%d tags for %d modules", got, len(r.versions))
	}
	sums := clone.run(t, "cd dist && sha256sum --check checksums.txt")
	if got, want := strings.Count(sums, ": OK"), len(strings.Fields(clone.run(t, "ls dist")))-1; got != want {
		t.Errorf("%d checksums for %d files", got, want)
	}
	t.Run("tags", func(t *testing.T) {
		env := user(t, clone)
		for _, dir := range r.modules() {
			shell{dir: t.TempDir(), env: env}.run(t, "go mod init example.com/use && go get "+pathPrefix+dir+"@"+r.versions[dir])
		}
		runReadme(t, clone, "kaas-storage", "go get "+pathPrefix+"kaas-storage@"+r.versions["kaas-storage"]+" && go mod tidy", env)
		s := shell{dir: t.TempDir(), env: env}
		contains(t, s.run(t, "go run "+pathPrefix+product+"@"+r.versions[product]+" --version"), "kaas "+r.versions[product])
	})
	t.Run("archives", func(t *testing.T) { checkArchives(t, r, name) })
	t.Run("image", func(t *testing.T) { checkImage(t, name+"_image.oci.tar") })
	t.Run("SBOM", func(t *testing.T) {
		text, err := os.ReadFile(name + "_sbom.cdx.json")
		must(t, err)
		must(t, cdx.NewBOMDecoder(bytes.NewReader(text), cdx.BOMFileFormatJSON).Decode(new(cdx.BOM)))
		contains(t, string(text), "pkg:golang/stdlib@1.", "pkg:golang/k8s.io/client-go@v", "kaas-storage@"+r.versions["kaas-storage"])
	})
	contains(t, clone.run(t, "cat dist/*_crds.yaml"), "name: kafkatopics.kaas.rs", "name: kafkausers.kaas.rs", "name: kafkaclusters.kaas.rs",
		"name: kafkamirrors.kaas.rs")
	if kept := os.Getenv("KAAS_DIST"); kept != "" {
		must(t, os.RemoveAll(kept))
		must(t, os.CopyFS(kept, os.DirFS(r.path("dist"))))
	}
}

func checkArchives(t *testing.T, r *repository, name string) {
	for _, p := range archivePlatforms() {
		s, archive := shell{dir: t.TempDir()}, name+"_"+p.os+"_"+p.arch
		suffix := ""
		if p.os == "windows" {
			files, err := zip.OpenReader(archive + ".zip")
			must(t, err)
			must(t, errors.Join(os.CopyFS(s.dir, files), files.Close()))
			suffix = ".exe"
		} else {
			s.run(t, "tar -xzf "+archive+".tar.gz")
		}
		contains(t, s.read(t, "LICENSE"), "Apache License")
		for _, program := range []string{"kaas", "kaas-log"} {
			isBuiltFor(t, []byte(s.read(t, program+suffix)), p)
		}
		if p == (platform{runtime.GOOS, runtime.GOARCH}) {
			contains(t, s.run(t, "./kaas --version"), r.versions[product], r.commit)
			s.run(t, "grep -qF "+publishedManual+" kaas")
			servesRecords(t, s.dir)
		}
	}
}

func checkImage(t *testing.T, archive string) {
	s := shell{dir: t.TempDir()}
	s.run(t, "tar -xf "+archive)
	top, err := layout.ImageIndexFromPath(s.dir)
	must(t, err)
	must(t, validate.Index(top))
	listed, err := top.IndexManifest()
	must(t, err)
	index, err := top.ImageIndex(listed.Manifests[0].Digest)
	must(t, err)
	listed, err = index.IndexManifest()
	must(t, err)
	var platforms []platform
	for _, m := range listed.Manifests {
		platforms = append(platforms, platform{m.Platform.OS, m.Platform.Architecture})
		image, err := index.Image(m.Digest)
		must(t, err)
		checkRoot(t, tar.NewReader(mutate.Extract(image)), platform{m.Platform.OS, m.Platform.Architecture})
	}
	if len(platforms) == 0 || !slices.Equal(platforms, imagePlatforms()) {
		t.Errorf("images for %v", platforms)
	}
}

func checkRoot(t *testing.T, root *tar.Reader, p platform) {
	var programs, writable []string
	for {
		header, err := root.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)
		if header.Uid == imageUser {
			writable = append(writable, strings.TrimSuffix(header.Name, "/"))
			continue
		}
		content, err := io.ReadAll(root)
		must(t, err)
		isBuiltFor(t, content, p)
		programs = append(programs, header.Name)
	}
	if !slices.Equal(programs, []string{"kaas", "kaas-log", "kaas-operator"}) || !slices.Contains(writable, "var/lib/kafka/data") {
		t.Errorf("%v: programs %v, writable directories %v", p, programs, writable)
	}
}

func isBuiltFor(t *testing.T, program []byte, p platform) {
	t.Helper()
	info, err := buildinfo.Read(bytes.NewReader(program))
	must(t, err)
	contains(t, info.String(), append(p.env(), "CGO_ENABLED=0")...)
}
