// Command flux applies or prunes manifests once, with the library and the options that Flux's
// kustomize-controller uses. The controller itself needs a git server and its source-controller.
package main

import (
	"context"
	"log"
	"os"

	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const group = "kustomize.toolkit.fluxcd.io"

func main() {
	if len(os.Args) != 4 || os.Args[1] == "" {
		log.Fatal("usage: flux KUBECONFIG NAMESPACE apply|force|prune <MANIFESTS")
	}
	if err := run(context.Background(), os.Args[1], os.Args[2], os.Args[3]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, kubeconfig, namespace, action string) error {
	objects, err := utils.ReadObjects(os.Stdin)
	if err != nil {
		return err
	}
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	api, err := client.New(config, client.Options{})
	if err != nil {
		return err
	}
	manager := ssa.NewResourceManager(api, nil, ssa.Owner{Field: "kustomize-controller", Group: group})
	manager.SetOwnerLabels(objects, "kaas", namespace)
	if action == "prune" {
		options := ssa.DefaultDeleteOptions()
		options.Inclusions = manager.GetOwnerLabels("kaas", namespace)
		options.Exclusions = map[string]string{group + "/prune": "disabled"}
		_, err = manager.DeleteAll(ctx, objects, options)
		return err
	}
	options := ssa.DefaultApplyOptions()
	options.Force = action == "force"
	options.IfNotPresentSelector = map[string]string{group + "/ssa": "IfNotPresent"}
	_, err = manager.ApplyAll(ctx, objects, options)
	return err
}
