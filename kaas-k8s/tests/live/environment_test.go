package live

import (
	"os"
	"strings"
	"testing"
)

// onRig reports whether the tests run in the network of rigs/k8s-rig, on the machine of its pods.
func onRig() bool { return os.Getenv("KAAS_LIVE_APISERVER") != "" }

func needCluster(t *testing.T) {
	t.Helper()
	if os.Getenv("KAAS_LIVE_IMAGE") == "" {
		t.Skip("KAAS_LIVE_IMAGE is not set: `make test SUITE=kubernetes` starts a cluster and runs this test in it")
	}
}

// needRig skips a test on any cluster but the rig. The reason says what the test does.
func needRig(t *testing.T, reason string) {
	t.Helper()
	needCluster(t)
	if !onRig() {
		t.Skip("runs only on rigs/k8s-rig, because it " + reason)
	}
}

// sharedStorage is the chart value that lets several brokers mount one volume.
func sharedStorage() string {
	if class := os.Getenv("KAAS_LIVE_STORAGE_CLASS"); class != "" {
		return "storage.className=" + class
	}
	return "storage.accessMode=ReadWriteOnce"
}

// imageValues turns an image reference into chart values, for helm's --set-string.
func imageValues(image string) string {
	repository, digest, _ := strings.Cut(image, "@")
	tag := "latest"
	// A colon before the last slash belongs to the registry's port.
	if colon := strings.LastIndex(repository, ":"); colon > strings.LastIndex(repository, "/") {
		repository, tag = repository[:colon], repository[colon+1:]
	}
	return "image.repository=" + repository + ",image.tag=" + tag + ",image.digest=" + digest
}

func TestImageValues(t *testing.T) {
	for image, want := range map[string]string{
		"kaas:test":                "image.repository=kaas,image.tag=test,image.digest=",
		"localhost:5000/kaas":      "image.repository=localhost:5000/kaas,image.tag=latest,image.digest=",
		"localhost:5000/me/kaas:1": "image.repository=localhost:5000/me/kaas,image.tag=1,image.digest=",
		"me/kaas:1@sha256:ab":      "image.repository=me/kaas,image.tag=1,image.digest=sha256:ab",
	} {
		if got := imageValues(image); got != want {
			t.Errorf("%s gives %s, want %s", image, got, want)
		}
	}
}
