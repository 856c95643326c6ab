package cluster

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const (
	certManagerGroup = "cert-manager.io"
	maxCommonName    = 64 // RFC 5280
)

func (p *pass) applyCertificate(ctx context.Context, l *v1alpha1.Listener, hosts []string) error {
	switch {
	case p.certificates.err != nil:
		return p.certificates.err
	case p.certificates.served.Empty():
		p.problemf(reasonDependencyMissing,
			"listener %s needs the kind Certificate; install cert-manager, or remove issuerRef to use the operator's CA", l.Name)
		return nil
	case len(hosts) == 0: // the missing addresses are reported already
		return nil
	}
	certificate := p.certificates.object(p.key(objectName(p.cluster, l, issuedSuffix)))
	if err := p.Apply(ctx, p.cluster, certificate, func() error { return setCertificate(certificate, l, hosts) }); err != nil {
		return err
	}
	var observed struct {
		Status struct {
			Conditions []metav1.Condition `json:"conditions"`
		} `json:"status"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(certificate.Object, &observed); err != nil {
		return fmt.Errorf("read the status of Certificate %s: %w", certificate.GetName(), err)
	}
	if why := unmet(observed.Status.Conditions, "Ready", certificate.GetGeneration()); why != "" {
		p.problemf(reasonCertificatePending, "Certificate %s: %s", certificate.GetName(), why)
	}
	return nil
}

func setCertificate(certificate *unstructured.Unstructured, l *v1alpha1.Listener, hosts []string) error {
	setMetadata(certificate, l, nil, nil)
	issuer := l.Configuration.IssuerRef
	spec := map[string]any{
		"secretName": certificate.GetName(),
		"usages":     []any{"digital signature", "key encipherment", "server auth"},
		"issuerRef": map[string]any{
			"name": issuer.Name, "kind": cmp.Or(issuer.Kind, "Issuer"), "group": cmp.Or(issuer.Group, certManagerGroup),
		},
	}
	unstructured.RemoveNestedField(certificate.Object, "spec", "dnsNames")
	unstructured.RemoveNestedField(certificate.Object, "spec", "ipAddresses")
	for _, host := range hosts {
		field := "dnsNames"
		if net.ParseIP(host) != nil {
			field = "ipAddresses"
		}
		list, _ := spec[field].([]any)
		spec[field] = append(list, host)
	}
	if err := setSpec(certificate, spec); err != nil {
		return err
	}
	setSubject(certificate, hosts)
	return nil
}

// setSubject keeps the subject from being empty: Java cannot parse a self-signed certificate without
// one. An ACME issuer accepts only a common name that is among the DNS names, so there is none if
// all of those are too long.
func setSubject(certificate *unstructured.Unstructured, hosts []string) {
	spec, _ := certificate.Object["spec"].(map[string]any)
	if spec["literalSubject"] != nil { // an administrator's, and it excludes the other fields
		return
	}
	if spec["subject"] == nil {
		spec["subject"] = map[string]any{"organizations": []any{"kaas"}}
	}
	names := slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		return len(host) > maxCommonName || net.ParseIP(host) != nil || strings.HasPrefix(host, "*")
	})
	if present, _ := spec["commonName"].(string); len(names) == 0 {
		delete(spec, "commonName")
	} else if !slices.Contains(names, present) {
		spec["commonName"] = names[0]
	}
}
