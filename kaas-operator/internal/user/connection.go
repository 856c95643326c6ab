package user

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

// connection is where a user's application connects. It is zero if no listener accepts its
// authentication type.
type connection struct {
	bootstrapServers string
	protocol         string // Kafka's security.protocol
	trusted          string // PEM; empty: the client's own CAs
	listener         string
	untrusted        bool // the listener refuses the user's certificate
}

// connectionOf describes the listener that a user's annotation names. Without one it takes the
// first listener that accepts the user's authentication type, and prefers one that trusts the user's
// certificate. pair is zero for a user with a password.
func (r *Reconciler) connectionOf(ctx context.Context, user *v1alpha1.KafkaUser, pair pki.Pair) (connection, error) {
	var cluster v1alpha1.KafkaCluster
	if err := r.Client.Get(ctx, client.ObjectKey{Namespace: r.Namespace, Name: r.Cluster}, &cluster); err != nil {
		return connection{}, client.IgnoreNotFound(err)
	}
	if err := r.checkFields(ctx, &cluster, "maxReplicas"); err != nil {
		return connection{}, err
	}
	var first connection
	named, authType := user.Annotations[v1alpha1.AnnotationListener], user.Spec.Authentication.Type
	for _, listener := range cluster.Spec.Listeners {
		if !accepts(listener, authType) || named != "" && named != listener.Name {
			continue
		}
		c := connectionTo(&cluster, listener, user)
		if trusts, err := r.trusts(ctx, listener.Authentication.ClientCA, pair); trusts || err != nil {
			return c, err
		}
		c.untrusted = true
		first = cmp.Or(first, c)
	}
	if named != "" && first.listener == "" {
		return connection{}, problemf(reasonInvalid, "there is no listener %.64q with the authentication %s; change the annotation %s",
			named, authType, v1alpha1.AnnotationListener)
	}
	return first, nil
}

func connectionTo(cluster *v1alpha1.KafkaCluster, listener v1alpha1.Listener, user *v1alpha1.KafkaUser) connection {
	c := connection{protocol: "PLAINTEXT", listener: listener.Name}
	// A Gateway finds a broker by the TLS handshake, and terminates TLS for a listener without it.
	if listener.TLS || listener.Type == v1alpha1.ListenerTLSRoute {
		c.protocol = "SSL"
	}
	if user.Spec.Authentication.HasPassword() {
		c.protocol = "SASL_" + c.protocol
	}
	for _, status := range cluster.Status.Listeners {
		if status.Name == listener.Name {
			c.bootstrapServers, c.trusted = status.BootstrapServers, strings.Join(status.Certificates, "\n")
		}
	}
	return c
}

// trusts reports whether a listener with this clientCa accepts a certificate of the operator. It
// reads the Secret, which may contain the users' CA.
func (r *Reconciler) trusts(ctx context.Context, ca *v1alpha1.ClientCA, pair pki.Pair) (bool, error) {
	if ca == nil || ca.TrustOperatorCA {
		return true, nil
	}
	secret := r.emptySecret(ca.SecretName)
	if err := r.Client.Get(ctx, client.ObjectKeyFromObject(secret), secret); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	return pair.Verify(secret.Data[cmp.Or(ca.Certificate, pki.CertificateKey)], x509.ExtKeyUsageClientAuth) == nil, nil
}

// isClientCA reports whether a listener names this Secret in its clientCa.
func (r *Reconciler) isClientCA(ctx context.Context, secret string) bool {
	var cluster v1alpha1.KafkaCluster
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: r.Namespace, Name: r.Cluster}, &cluster)
	return err == nil && slices.ContainsFunc(cluster.Spec.Listeners, func(l v1alpha1.Listener) bool {
		return l.Authentication != nil && l.Authentication.ClientCA != nil && l.Authentication.ClientCA.SecretName == secret
	})
}

// accepts reports whether a listener accepts an authentication type. The chart offers SCRAM-SHA-512
// beside PLAIN.
func accepts(listener v1alpha1.Listener, authType v1alpha1.AuthenticationType) bool {
	a := listener.Authentication
	return a != nil && (a.Type == string(authType) || a.Type == "plain" && authType == v1alpha1.AuthenticationScramSHA512)
}

// qualify adds to an outcome what the connection lacks. A missing listener is no error, because
// users are often declared before their listener. A pending address keeps the user from being
// ready, because an application that started now would not find it in the Secret.
func (c connection) qualify(done outcome) outcome {
	switch {
	case c.listener == "":
		done.message += "; no listener has this authentication type, so add one to the chart's listeners"
	case c.untrusted:
		done.status, done.reason = metav1.ConditionFalse, reasonUntrusted
		done.message = "the listener " + c.listener + " refuses the certificate in the Secret " + done.secret +
			", because its clientCa lacks the operator's CA; set its authentication.clientCa.trustOperatorCa to true, " +
			"or use the type tls-external if this user has a certificate from that clientCa"
	case c.bootstrapServers == "":
		done.status, done.reason = metav1.ConditionUnknown, reasonAddressPending
		done.message = "the listener " + c.listener + " has no address yet, so the Secret " + done.secret +
			" has none; kubectl describe kafkacluster says why"
	}
	return done
}

// describe adds the connection to a Secret's data. It also adds client.properties, which holds the
// connection and the credentials and refers to no other file.
func (c connection) describe(data secretData, authType properties) {
	all := maps.Clone(authType)
	for key, value := range (properties{"bootstrap.servers": c.bootstrapServers, "security.protocol": c.protocol}) {
		if value != "" {
			data[key], all[key] = []byte(value), value
		}
	}
	if c.trusted != "" {
		data["ssl.truststore.crt"] = []byte(c.trusted)
		all["ssl.truststore.type"], all["ssl.truststore.certificates"] = "PEM", c.trusted
	}
	data["client.properties"] = all.encode()
}

// properties are settings of Kafka's Java client.
type properties map[string]string

// encode writes ASCII only, because Java reads such files as Latin-1.
func (p properties) encode() []byte {
	var text []byte
	for _, key := range slices.Sorted(maps.Keys(p)) {
		for _, unit := range utf16.Encode([]rune(key + "=" + p[key])) {
			switch {
			case unit == '\\':
				text = append(text, `\\`...)
			case unit == '\n':
				text = append(text, `\n`...)
			case unit < ' ' || unit > '~':
				text = fmt.Appendf(text, `\u%04x`, unit)
			default:
				text = append(text, byte(unit))
			}
		}
		text = append(text, '\n')
	}
	return text
}
