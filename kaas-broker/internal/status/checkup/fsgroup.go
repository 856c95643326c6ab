package checkup

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/filemodes"
)

// tokenDir shows a pod's fsGroup, even one that OpenShift has added: the kubelet gives it that group
// and the setgid bit.
const tokenDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// fsGroupNotes names the volumes whose files the kubelet may change at each start of a pod.
func fsGroupNotes(tokens string, node int32, mounts []adminapi.Mount) (notes []string) {
	token, err := os.Stat(tokens)
	if err != nil || token.Mode()&fs.ModeSetgid == 0 {
		return nil
	}
	_, fsGroup := filemodes.Owner(token)
	for _, m := range mounts {
		root, err := os.Stat(m.Point)
		if err != nil {
			continue // other checks report a missing volume
		}
		var cause string
		switch _, gid := filemodes.Owner(root); {
		case gid != fsGroup || root.Mode()&(fs.ModeSetgid|0o770) != fs.ModeSetgid|0o770:
			cause = fmt.Sprintf("lacks the group %d or the mode 2770. If the CSI driver supports fsGroup", fsGroup)
		case root.Mode().Perm() == 0o777: // the kubelet has restored the setgid bit by now
			cause = "has the mode 2777. If the StorageClass sets mountPermissions"
		case changedSincePodStart(tokens, node, m.Path):
			cause = "had the owners of its files set since this pod was created. If the StorageClass sets mountPermissions"
		default:
			continue
		}
		notes = append(notes, m.Point+" "+cause+", the kubelet changes every file at each start of a pod, which can take minutes. "+
			"To avoid that, set broker.podSecurityContext.fsGroup=null, and let runAsGroup write to the volume.")
	}
	return notes
}

// changedSincePodStart finds a walk after which the root looks right. The kubelet creates the link
// "namespace" once, while it mounts the pod's volumes.
func changedSincePodStart(tokens string, node int32, dir string) bool {
	const margin = 10 * time.Second // for the order of mounts, and the file server's clock
	link, err := os.Lstat(filepath.Join(tokens, "namespace"))
	return err == nil && filemodes.ChangedSince(dir, node, link.ModTime().Add(-margin))
}
