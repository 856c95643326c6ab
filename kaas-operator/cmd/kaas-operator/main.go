// Some CAs issue certificates with a negative serial number, which Kafka accepts.
//go:debug x509negativeserial=1

// Command kaas-operator creates Secrets for the users of a kaas cluster, and Services, certificates
// and routes for its listeners. The Helm chart runs it.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/log"

	operator "github.com/kaas-rs/kaas/kaas-operator"
)

func main() {
	if len(os.Args) > 1 {
		fmt.Print(usage)
		if os.Args[1] != "--help" && os.Args[1] != "-h" {
			os.Exit(2)
		}
		return
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "kaas-operator:", err)
		os.Exit(1)
	}
}

func run() error {
	options, err := readOptions(os.Getenv, os.Stderr)
	if err != nil {
		return err
	}
	// Kubernetes' libraries have one logger each for the whole process.
	klog.SetLogger(options.Logger)
	log.SetLogger(options.Logger)
	api, err := config.GetConfig()
	if err != nil {
		return fmt.Errorf("find the API server; outside of a pod, set KUBECONFIG: %w", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	end, err := export(ctx, &options, os.Getenv("POD_NAME"))
	if err != nil {
		return err
	}
	defer end()
	return operator.Run(ctx, api, options.Options)
}
