package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const (
	chartDir = "deploy/helm/kaas"
	crdDir   = "deploy/crds"
)

// platform is a target of the Go compiler.
type platform struct{ os, arch string }

func (p platform) env() []string { return []string{"GOOS=" + p.os, "GOARCH=" + p.arch} }

// archivePlatforms are the targets of a release.
func archivePlatforms() []platform {
	return []platform{{"linux", "amd64"}, {"linux", "arm64"}, {"darwin", "amd64"}, {"darwin", "arm64"}, {"windows", "amd64"}}
}

func imagePlatforms() []platform {
	return slices.DeleteFunc(archivePlatforms(), func(p platform) bool { return p.os != "linux" })
}

// dist builds the files of one release.
type dist struct {
	*repository
	published addresses
	scratch   string
	// programs are the paths of all compiled programs, for the SBOM.
	programs []string
}

// buildDist replaces dist/.
func buildDist(ctx context.Context, r *repository, out io.Writer) error {
	published, err := readAddresses(ctx, r.root)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "kaas-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	if err := os.RemoveAll(r.path("dist")); err != nil {
		return err
	}
	if err := os.Mkdir(r.path("dist"), 0o777); err != nil {
		return err
	}
	d := &dist{repository: r, published: published, scratch: scratch}
	var sums bytes.Buffer
	for _, a := range d.artifacts() {
		fmt.Fprintln(out, "dist/"+a.name)
		var content bytes.Buffer
		if err := a.write(ctx, &content); err != nil {
			return fmt.Errorf("build %s: %w", a.name, err)
		}
		if err := os.WriteFile(r.path("dist", a.name), content.Bytes(), 0o666); err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(content.Bytes()), a.name)
	}
	fmt.Fprintln(out, "dist/checksums.txt")
	return os.WriteFile(r.path("dist", "checksums.txt"), sums.Bytes(), 0o666)
}

// artifact is a file in dist/.
type artifact struct {
	name  string
	write func(context.Context, io.Writer) error
}

// artifacts are in the order of building. The SBOM is last, because it describes the others.
func (d *dist) artifacts() []artifact {
	version := d.productVersion()
	var all []artifact
	for _, p := range archivePlatforms() {
		name, pack := fmt.Sprintf("kaas_%s_%s_%s.tar.gz", version, p.os, p.arch), writeTarGz
		if p.os == "windows" {
			name, pack = strings.TrimSuffix(name, ".tar.gz")+".zip", writeZip
		}
		all = append(all, artifact{name, func(ctx context.Context, w io.Writer) error {
			files, err := d.archiveFiles(ctx, p)
			if err != nil {
				return err
			}
			return pack(w, files, d.time)
		}})
	}
	return append(all,
		artifact{"kaas_" + version + "_image.oci.tar", d.writeImage},
		artifact{"kaas-" + version + ".tgz", d.writeChart},
		artifact{"kaas_" + version + "_crds.yaml", d.writeCRDs},
		artifact{"kaas_" + version + "_sbom.cdx.json", d.writeSBOM},
	)
}

// compile runs scripts/build-static.sh, which the Dockerfile uses too, and returns what it made.
func (d *dist) compile(ctx context.Context, set string, p platform) ([]entry, error) {
	dir := filepath.Join(d.scratch, set+"-"+p.os+"-"+p.arch)
	env := append(p.env(), "VERSION="+d.versions[product], "COMMIT="+d.commit, "MANUAL_URL="+d.published.manual)
	if _, err := execute(ctx, d.root, env, "scripts/build-static.sh", dir, set); err != nil {
		return nil, err
	}
	entries, err := readTree(dir)
	for _, e := range entries {
		if e.source != "" {
			d.programs = append(d.programs, e.source)
		}
	}
	return entries, err
}

func (d *dist) archiveFiles(ctx context.Context, p platform) ([]entry, error) {
	files, err := d.compile(ctx, "archive", p)
	for _, name := range []string{"LICENSE", "README.md"} {
		files = append(files, entry{name: name, source: d.path(name), mode: 0o644})
	}
	return files, err
}

// writeChart packs the chart as `helm package` does, so that a release needs only Go.
func (d *dist) writeChart(ctx context.Context, w io.Writer) error {
	names, err := execute(ctx, d.path(chartDir), nil, "git", "ls-files")
	if err != nil {
		return err
	}
	var files []entry
	for name := range strings.SplitSeq(names, "\n") {
		text, err := os.ReadFile(d.path(chartDir, name))
		if err != nil {
			return err
		}
		edited := filepath.Join(d.scratch, fmt.Sprint("chart-", len(files)))
		if err := os.WriteFile(edited, []byte(d.published.inChart(name, string(text))), 0o600); err != nil {
			return err
		}
		files = append(files, entry{name: path.Join(path.Base(chartDir), name), source: edited, mode: 0o644})
	}
	return writeTarGz(w, files, d.time)
}

func (d *dist) writeCRDs(_ context.Context, w io.Writer) error {
	names, err := filepath.Glob(d.path(crdDir, "*.yaml"))
	if err != nil {
		return err
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(w, "---\n%s", bytes.TrimPrefix(text, []byte("---\n"))); err != nil {
			return err
		}
	}
	return nil
}
