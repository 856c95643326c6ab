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
	"slices"
	"syscall"

	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/log"

	operator "github.com/kaas-rs/kaas/kaas-operator"
)

func main() {
	command, arguments := run, os.Args[1:]
	if slices.Contains(arguments, "--help") || slices.Contains(arguments, "-h") {
		fmt.Print(usage)
		return
	}
	if len(arguments) == 2 && arguments[0] == "copy-programs" {
		command = func() error { return copyPrograms(arguments[1]) }
	} else if len(arguments) > 0 {
		request, ok := parseExport(arguments[1:])
		if arguments[0] != "export" || !ok {
			fmt.Print(usage)
			os.Exit(2)
		}
		command = request.run
	}
	if err := command(); err != nil {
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
	api, err := findAPIServer()
	if err != nil {
		return err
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

func findAPIServer() (*rest.Config, error) {
	api, err := config.GetConfig()
	if err != nil {
		return nil, fmt.Errorf("find the API server; outside of a pod, set KUBECONFIG: %w", err)
	}
	return api, nil
}
