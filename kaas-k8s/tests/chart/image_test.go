package chart

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// imageRepository makes a repository in which the only program is the file "source", and Docker and
// kind write their arguments to "calls".
const imageRepository = `
mkdir -p scripts deploy/helm/kaas .cache/bin
cp "$0"/scripts/image.sh scripts
cp "$0"/deploy/helm/kaas/{Chart,values}.yaml deploy/helm/kaas
cp "$0"/{Dockerfile,.gitignore} .
printf '#!/bin/sh\nmkdir -p "$1" && cp source "$1/kaas"\n' >scripts/build-static.sh
printf '#!/bin/sh\necho "$*" >>.cache/calls\ncase $1 in version) echo amd64 ;; build) cat >/dev/null ;; esac\n' | tee .cache/bin/kind >.cache/bin/docker
chmod +x scripts/* .cache/bin/*
echo first >source
git init -q && git add . && git commit -qm first
`

func TestEachBuildHasItsOwnTag(t *testing.T) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	shell := func(script string) string {
		t.Helper()
		command := exec.CommandContext(t.Context(), "bash", "-ec", script, root)
		command.Dir = dir
		command.Env = []string{
			"PATH=" + dir + "/.cache/bin:" + os.Getenv("PATH"), "HOME=" + dir,
			"GIT_AUTHOR_NAME=test", "GIT_COMMITTER_NAME=test", "EMAIL=test@example.com",
		}
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, output)
		}
		return string(output)
	}
	shell(imageRepository)
	version := strings.TrimSpace(shell(`sed -n 's/^appVersion: //p' deploy/helm/kaas/Chart.yaml`))
	const chart = `^ghcr\.io/kaas-rs/kaas:`
	seen := map[string]bool{}
	for _, step := range []struct{ change, want string }{
		{"true", chart + version + `-g[0-9a-f]{12}$`},
		{"echo second >source && git commit -qam second", chart + version + `-g[0-9a-f]{12}$`},
		{"git tag kaas-broker/cmd/kaas/v" + version, chart + version + `$`},
		{"export IMAGE=localhost:5000/kaas", `^localhost:5000/kaas:` + version + `$`},
		{"export IMAGE=localhost:5000/kaas:1", `^localhost:5000/kaas:1$`},
		{"touch untracked", chart + version + `-dirty-\d+$`},
		{"echo third >source", chart + version + `-dirty-\d+$`},
		{"rm -rf .git && echo fourth >source", chart + version + `-dirty-\d+$`},
	} {
		output := shell(step.change + "\nrm -f .cache/calls\nLOAD=kind scripts/image.sh")
		_, flag, _ := strings.Cut(output, " --set-string ")
		manifests, message, ok := runHelm(t, "template", "kaas", chartDir, "--set", "backup.schedule=@daily,backup.existingSecret=restic",
			"--set-string", strings.TrimSpace(flag))
		if !ok {
			t.Fatalf("%s: %s%s", step.change, output, message)
		}
		// These are the images of the brokers, the operator, the backups and the tests.
		images := regexp.MustCompile(`image: "?(\S+/kaas:[^\s"]+)`).FindAllStringSubmatch(manifests, -1)
		if len(images) < 4 {
			t.Fatalf("%s: the chart has the images %q", step.change, images)
		}
		image := images[0][1]
		for _, other := range images {
			if other[1] != image {
				t.Errorf("%s: the chart has both %s and %s", step.change, image, other[1])
			}
		}
		if !regexp.MustCompile(step.want).MatchString(image) || seen[image] {
			t.Errorf("%s: the image is %s, after %v", step.change, image, seen)
		}
		seen[image] = true
		if saved := shell("grep ^save .cache/calls"); !strings.Contains(strings.TrimSpace(saved)+" ", " "+image+" ") {
			t.Errorf("%s: the cluster does not get %s: %s", step.change, image, saved)
		}
	}
}
