// Command csi-node stands in for the node plugin of a CSI driver for NFS, so that the kubelet
// treats the rig's shared volumes as it treats real ones.
//
//	csi-node DRIVER NODE EXPORT
//
// EXPORT is this node's mount of the file server. Each volume is a folder in it.
package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	registration "k8s.io/kubelet/pkg/apis/pluginregistration/v1"
)

// socket serves both the registration and CSI. The kubelet watches its folder.
const socket = "/var/lib/kubelet/plugins_registry/csi-node.sock"

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: csi-node DRIVER NODE EXPORT")
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(socket), 0o750), os.RemoveAll(socket)); err != nil {
		log.Fatal(err)
	}
	listener, err := new(net.ListenConfig).Listen(context.Background(), "unix", socket)
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	registration.RegisterRegistrationServer(server, registrar{driver: os.Args[1]})
	csi.RegisterNodeServer(server, node{name: os.Args[2], export: os.Args[3]})
	log.Fatal(server.Serve(listener))
}

type registrar struct {
	registration.UnimplementedRegistrationServer

	driver string
}

func (r registrar) GetInfo(context.Context, *registration.InfoRequest) (*registration.PluginInfo, error) {
	return &registration.PluginInfo{Type: registration.CSIPlugin, Name: r.driver, SupportedVersions: []string{"1.0.0"}}, nil
}

func (registrar) NotifyRegistrationStatus(_ context.Context, status *registration.RegistrationStatus) (*registration.RegistrationStatusResponse, error) {
	log.Print(status)
	return &registration.RegistrationStatusResponse{}, nil
}

type node struct {
	csi.UnimplementedNodeServer

	name, export string
}

func (n node) NodeGetInfo(context.Context, *csi.NodeGetInfoRequest) (*csi.NodeGetInfoResponse, error) {
	return &csi.NodeGetInfoResponse{NodeId: n.name}, nil
}

// NodeGetCapabilities omits VOLUME_MOUNT_GROUP, so the kubelet applies fsGroup itself.
func (node) NodeGetCapabilities(context.Context, *csi.NodeGetCapabilitiesRequest) (*csi.NodeGetCapabilitiesResponse, error) {
	return &csi.NodeGetCapabilitiesResponse{}, nil
}

// NodePublishVolume leaves read-only mounts to the container runtime.
func (n node) NodePublishVolume(_ context.Context, request *csi.NodePublishVolumeRequest) (*csi.NodePublishVolumeResponse, error) {
	folder, target := filepath.Join(n.export, filepath.Base(request.GetVolumeId())), request.GetTargetPath()
	// As in csi-driver-nfs, each mount sets the whole mode, and so clears the setgid bit.
	if text := request.GetVolumeContext()["mountPermissions"]; text != "" {
		mode, err := strconv.ParseUint(text, 8, 12)
		if err == nil {
			err = syscall.Chmod(folder, uint32(mode))
		}
		if err != nil {
			return nil, fmt.Errorf("apply mountPermissions: %w", err)
		}
	}
	if err := errors.Join(unmount(target), os.MkdirAll(target, 0o750)); err != nil { // the kubelet may repeat a call
		return nil, err
	}
	return &csi.NodePublishVolumeResponse{}, os.NewSyscallError("mount", syscall.Mount(folder, target, "", syscall.MS_BIND, ""))
}

// NodeUnpublishVolume leaves the empty mount point to the kubelet.
func (node) NodeUnpublishVolume(_ context.Context, request *csi.NodeUnpublishVolumeRequest) (*csi.NodeUnpublishVolumeResponse, error) {
	return &csi.NodeUnpublishVolumeResponse{}, unmount(request.GetTargetPath())
}

func unmount(target string) error {
	err := syscall.Unmount(target, syscall.MNT_DETACH)
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, fs.ErrNotExist) { // nothing is mounted
		return nil
	}
	return os.NewSyscallError("unmount", err)
}
