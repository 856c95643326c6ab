package chart

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// claimsOfAllVolumes has the path of each claim's values.
var claimsOfAllVolumes = map[string]string{"kaas-data": "storage", "kaas-cluster": "storage.controlPlane", "kaas-vol-bulk": "storage.pool[0]"}

// installed is a release with all kinds of claims, whose class has the name of its namespace.
type installed struct {
	cluster

	t        *testing.T
	name     string
	upgrades int
}

func (c cluster) installAllVolumes(t *testing.T, name string, expandable bool) *installed {
	t.Helper()
	c.namespace(t, name)
	c.MustKubectl(t, fmt.Sprintf("{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s}, provisioner: none, allowVolumeExpansion: %t}",
		name, expandable), "create", "-f", "-")
	r := &installed{cluster: c, t: t, name: name}
	r.accepts("")
	return r
}

func (r *installed) kubectl(arguments ...string) string {
	r.t.Helper()
	return r.MustKubectl(r.t, "", append(arguments, "--namespace", r.name)...)
}

func (r *installed) bind() {
	r.t.Helper()
	for claim := range claimsOfAllVolumes {
		r.kubectl("patch", "pvc", claim, "--subresource=status", "--patch", `{"status": {"phase": "Bound"}}`)
	}
}

// resize enlarges a claim as an administrator and then its driver do.
func (r *installed) resize(claim, size string) {
	r.t.Helper()
	r.kubectl("patch", "pvc", claim, "--patch", `{"spec": {"resources": {"requests": {"storage": "`+size+`"}}}}`)
	r.kubectl("patch", "pvc", claim, "--subresource=status", "--patch", `{"status": {"capacity": {"storage": "`+size+`"}}}`)
}

// values differ each time, so that each upgrade would change the StatefulSet.
func (r *installed) values(more string) []string {
	r.upgrades++
	return strings.Fields(fmt.Sprintf("storage.className=%s storage.size=1Gi broker.maxMessageBytes=%d %s %s", r.name, 1000+r.upgrades, allVolumes, more))
}

func (r *installed) accepts(values string) {
	r.t.Helper()
	r.mustInstall(r.t, "kaas", r.name, r.values(values)...)
}

// refuses requires an upgrade to fail with all the words, and to change nothing.
func (r *installed) refuses(values string, words ...string) {
	r.t.Helper()
	versions := func() string {
		return r.kubectl("get", "statefulsets,deployments,services,pvc,jobs,secrets", "-o", "jsonpath={.items[*].metadata.resourceVersion}")
	}
	before := versions()
	message, ok := r.install(r.t, "kaas", r.name, r.values(values)...)
	for _, part := range words {
		if ok || !strings.Contains(message, part) {
			r.t.Errorf("%s does not lead to %q:\n%s", values, part, message)
		}
	}
	if versions() != before {
		r.t.Errorf("%s has changed the release:\n%s", values, message)
	}
}

func (r *installed) expectSizes(want string) {
	r.t.Helper()
	if got := r.kubectl("get", "pvc", "-o", "jsonpath={.items[*].spec.resources.requests.storage}"); got != strings.Join([]string{want, want, want}, " ") {
		r.t.Errorf("the claims have %s, want %s", got, want)
	}
}

// ofEachClaim gives all claims a value, and fills in PATH and CLAIM of a message for each.
func ofEachClaim(value, format string) (values string, words []string) {
	for claim, path := range claimsOfAllVolumes {
		values += " " + path + "." + value
		words = append(words, strings.NewReplacer("PATH", path, "CLAIM", claim).Replace(format))
	}
	return values, words
}

func sizes(size string) string {
	values, _ := ofEachClaim("size="+size, "")
	return values
}

func (c cluster) keepsEnlargedClaims(t *testing.T) {
	testtier.Nightly(t)
	r := c.installAllVolumes(t, "enlarged", true)
	r.bind()
	for claim := range claimsOfAllVolumes {
		r.resize(claim, "1.5Ti")
	}
	r.accepts("")
	r.expectSizes("1536Gi")
	notes, _, _ := runHelmOn(t, c.kubeconfig, "get", "notes", "kaas", "--namespace", r.name)
	for _, path := range claimsOfAllVolumes {
		if !strings.Contains(notes, "Change "+path+".size from 1Gi to 1536Gi.") {
			t.Errorf("no warning about %s in:\n%s", path, notes)
		}
	}
	r.accepts(sizes("1.5Ti"))

	if !isHelm3(t) {
		values, words := ofEachClaim("size=1Pi", "PATH.size: the volume claim CLAIM cannot grow from 1536Gi to 1Pi through Helm")
		r.refuses(values, append(words, `kubectl patch pvc --namespace enlarged kaas-data --patch '{"spec": {"resources": {"requests": {"storage": "1Pi"}}}}'`)...)
		for claim := range claimsOfAllVolumes {
			r.resize(claim, "1Pi")
		}
	}
	r.accepts(sizes("1Pi"))
	r.expectSizes("1Pi")
}

func TestUpgradeSucceedsOrChangesNothing(t *testing.T) {
	testtier.Nightly(t)
	c := startCluster(t)
	t.Run("sizes", c.changesSizes)
	t.Run("sizes without the checks", c.skipsChecksOfExpansion)
	t.Run("sizes with helm template", c.appliesTemplate)
	t.Run("class and access mode", func(t *testing.T) {
		r := c.installAllVolumes(t, "fixed", false)
		values, words := ofEachClaim("className=other", "kubectl delete pvc --namespace fixed CLAIM")
		r.refuses(values, words...)
		r.bind()
		r.refuses(values, "--set storage.className=fixed", "--set storage.controlPlane.className=fixed", `storage.pool[0].className: "fixed"`)
		r.refuses("storage.controlPlane.accessMode=ReadWriteOnce", "--set storage.controlPlane.accessMode=ReadWriteMany")
		r.refuses("storage.pool[0].accessMode=ReadWriteOnce", `storage.pool[0].accessMode: "ReadWriteMany"`)
		values, words = ofEachClaim("size=2Gi", "PATH.size: the volume claim CLAIM cannot grow from 1Gi to 2Gi, because it has no StorageClass with allowVolumeExpansion")
		r.refuses(values, words...)
	})
	t.Run("selector, Service and Jobs", func(t *testing.T) {
		r := c.installAllVolumes(t, "others", false)
		r.refuses("fullnameOverride=kaas nameOverride=other", "--set nameOverride=kaas")
		r.refuses("internalServices.ipFamilies={IPv6}", "internalServices.ipFamilies must begin with IPv4")
		r.accepts("internalServices.ipFamilies={IPv4}")
		for job, value := range map[string]string{"repair": "storage.repair=true", "move": "storage.controlPlane.move=true"} {
			r.accepts(value)
			r.accepts(value)
			r.refuses(value+" jobs.podLabels.team=streams", "kubectl delete job --namespace others kaas-"+job)
			r.refuses(value+" image.tag=other", "The Job kaas-"+job+" has other values")
			r.accepts(value)
		}
	})
}

func (c cluster) changesSizes(t *testing.T) {
	r := c.installAllVolumes(t, "sizes", true)
	values, words := ofEachClaim("size=2Gi", "PATH.size: the volume claim CLAIM cannot grow from 1Gi to 2Gi while it has no volume")
	r.refuses(values, words...)
	r.bind()
	for _, step := range [][2]string{{"1024Mi", "1Gi"}, {"1G", "1Gi"}, {"1.1Gi", "1181116006400m"}, {"1.1Gi", "1181116006400m"}, {"2G", "2G"}, {"1Gi", "2G"}} {
		r.accepts(sizes(step[0]))
		r.expectSizes(step[1])
	}
	c.play(t, r.name, "rollback")
	r.resize("kaas-data", "3000000001")
	r.accepts("")
}

func (c cluster) skipsChecksOfExpansion(t *testing.T) {
	r := c.installAllVolumes(t, "unchecked", true)
	r.bind()
	r.kubectl("create", "role", "all", "--verb=*", "--resource=*.*")
	r.kubectl("create", "rolebinding", "all", "--role=all", "--user=ada")
	upgrade := func(values string, flags ...string) (message string, ok bool) {
		_, message, ok = runHelmOn(t, c.kubeconfig, append([]string{
			"upgrade", "kaas", chartDir, "--namespace", r.name, "--disable-openapi-validation", "--set", strings.Join(r.values(values), ","),
		}, flags...)...)
		return message, ok
	}
	if message, ok := upgrade(sizes("2Gi"), "--kube-as-user=ada"); ok || !strings.Contains(message, "set storage.checkExpansion=false") {
		t.Errorf("a user who may not read the StorageClass gets: %s", message)
	}
	flags := []string{"--kube-as-user=ada"}
	if r.resize("kaas-data", "1500Mi"); !isHelm3(t) {
		flags = append(flags, "--force-conflicts")
	}
	if message, ok := upgrade(sizes("2Gi")+" storage.checkExpansion=false", flags...); !ok {
		t.Fatal(message)
	}
	r.expectSizes("2Gi")
}

// Without a cluster to ask, the chart cannot know a claim's size. The manual's dry run finds it out.
func (c cluster) appliesTemplate(t *testing.T) {
	r := c.installAllVolumes(t, "template", true)
	r.bind()
	r.resize("kaas-data", "5Gi")
	dryRun := func(values string) (string, error) {
		manifests, message, ok := runHelm(t, "template", "kaas", chartDir, "--namespace", r.name, "--skip-tests", "--set", strings.Join(r.values(values), ","))
		if !ok {
			t.Fatal(message)
		}
		return c.Kubectl(t.Context(), manifests, "apply", "--dry-run=server", "-f", "-")
	}
	if output, err := dryRun(""); err == nil || !strings.Contains(fmt.Sprint(output, err), `"kaas-data" is invalid: spec.resources.requests.storage`) {
		t.Errorf("the dry run of a smaller size ends with %v:\n%s", err, output)
	}
	if output, err := dryRun("storage.size=5120Mi"); err != nil {
		t.Errorf("%v:\n%s", err, output)
	}
}
