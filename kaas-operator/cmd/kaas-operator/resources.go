package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kaas-rs/kaas/kaas-operator/internal/backup"
)

const exportCallTimeout = time.Minute

// exportRequest is what the arguments of `kaas-operator export` ask for.
type exportRequest struct {
	file    string
	secrets bool
}

func parseExport(arguments []string) (request exportRequest, ok bool) {
	request.secrets = true
	for _, argument := range arguments {
		switch {
		case argument == "--skip-secrets":
			request.secrets = false
		case request.file != "" || strings.HasPrefix(argument, "-"):
			return request, false
		default:
			request.file = argument
		}
	}
	return request, request.file != ""
}

// run writes the file by a rename, so a failure leaves no partial export.
func (r exportRequest) run() error {
	namespace := os.Getenv("POD_NAMESPACE")
	if namespace == "" {
		return errNoNamespace
	}
	// A failed $(kubectl ...) leaves it empty, and a restore without the teams revokes their users.
	if value, set := os.LookupEnv("KAAS_TEAMS"); set && value == "" {
		return errors.New("KAAS_TEAMS is empty: set it to teams.json of the release's ConfigMap, or unset it to export no team")
	}
	all, err := readTeams(os.Getenv)
	if err != nil {
		return err
	}
	log.SetLogger(logr.Discard())
	api, err := findAPIServer()
	if err != nil {
		return err
	}
	api.Timeout = exportCallTimeout
	api.Wrap(func(next http.RoundTripper) http.RoundTripper { return retryingReads{next} })
	if os.Getenv("KUBERNETES_SERVICE_HOST") != "" {
		api.Proxy = http.ProxyURL(nil) // in a backup's pod, HTTPS_PROXY is meant for restic
	}
	reader, err := client.New(api, client.Options{})
	if err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(r.file), ".export-") // with mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	count, err := backup.Export(context.Background(), reader, namespace, r.secrets, strings.Fields(os.Getenv("KAAS_SECRETS")), file)
	if err == nil {
		var more int
		more, err = backup.ExportTeams(context.Background(), reader, all, r.secrets, file, os.Stderr)
		count += more
	}
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), r.file); err != nil {
		return err
	}
	fmt.Printf("exported %d objects to %s\n", count, r.file)
	return nil
}
