package objectcache

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// contentLifetime is how long a foreign Secret is kept after it was read. Without that, each change
// of the KafkaCluster would cost a request for every user with a password of its own.
const contentLifetime = time.Hour

// WithSecrets returns cached, a client that reads from a cache with these Options, but with a Get
// that returns the whole of a foreign Secret.
func WithSecrets(cached client.Client, uncached client.Reader) client.Client {
	return &secretsClient{Client: cached, uncached: uncached, contents: cache.NewExpiring()}
}

type secretsClient struct {
	client.Client
	uncached client.Reader
	contents *cache.Expiring // *corev1.Secret by client.ObjectKey
}

func (c *secretsClient) Get(ctx context.Context, key client.ObjectKey, o client.Object, options ...client.GetOption) error {
	if err := c.Client.Get(ctx, key, o, options...); err != nil {
		return err
	}
	stub, isSecret := o.(*corev1.Secret)
	if !isSecret || owned.IsManaged(stub) {
		return nil
	}
	whole, err := c.content(ctx, key, stub.ResourceVersion)
	if err != nil {
		return err
	}
	whole.DeepCopyInto(stub)
	return nil
}

// content returns this version of a Secret, or the latest one. The caller must not change it.
func (c *secretsClient) content(ctx context.Context, key client.ObjectKey, version string) (*corev1.Secret, error) {
	kept, _ := c.contents.Get(key)
	if secret, is := kept.(*corev1.Secret); is && secret.ResourceVersion == version {
		return secret, nil
	}
	secret := &corev1.Secret{}
	if err := c.uncached.Get(ctx, key, secret); err != nil {
		return nil, err
	}
	c.contents.Set(key, secret, contentLifetime)
	return secret, nil
}
