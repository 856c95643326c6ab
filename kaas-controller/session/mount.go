package session

import (
	"net/http"

	"connectrpc.com/connect"
	"connectrpc.com/grpcreflect"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// maxDebugRequest bounds the requests of HeartbeatService and of reflection, which name one thing.
const maxDebugRequest = 64 << 10

// Mount adds ControllerService, HeartbeatService and gRPC server reflection for both to mux. Like
// the read-only calls of ControllerService, the latter two answer every caller that the TLS
// configuration of the port admits.
func (s *Server) Mount(mux *http.ServeMux) {
	mux.Handle(s.Handler())
	limit := connect.WithReadMaxBytes(maxDebugRequest)
	mux.Handle(controllerv1.NewHeartbeatServiceHandler(service{s}, limit, readableJSON()))
	reflector := grpcreflect.NewReflector(
		grpcreflect.NamerFunc(func() []string {
			return []string{controllerv1.ControllerServiceName, controllerv1.HeartbeatServiceName}
		}),
		grpcreflect.WithDescriptorResolver(withImports(new(protoregistry.Files), controllerv1.File_kaas_controller_v1_heartbeat_proto)),
		grpcreflect.WithExtensionResolver(new(protoregistry.Types)),
	)
	mux.Handle(grpcreflect.NewHandlerV1(reflector, limit))
	mux.Handle(grpcreflect.NewHandlerV1Alpha(reflector, limit)) // older clients know only this one
}

func readableJSON() connect.HandlerOption {
	return connect.WithHandlerOptions(connect.WithCodec(jsonCodec{"json"}), connect.WithCodec(jsonCodec{"json; charset=utf-8"}))
}

// withImports adds a file and its imports to files. The global registry would also reveal the
// schemas of a program that embeds the broker.
func withImports(files *protoregistry.Files, file protoreflect.FileDescriptor) *protoregistry.Files {
	if _, err := files.FindFileByPath(file.Path()); err == nil {
		return files
	}
	_ = files.RegisterFile(file) // no conflict: the global registry holds the same files
	for i := range file.Imports().Len() {
		withImports(files, file.Imports().Get(i).FileDescriptor)
	}
	return files
}
