package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	maxMirrors      = 100
	maxPatternBytes = 32 << 10
)

var validName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9._-]{0,252}$`) })

// Change sets keys of a mirror, as package adminapi defines them. The error is an
// *adminapi.RefusalError, or one of the stores of topics, assignment and policy.
func (g *Manager) Change(ctx context.Context, name string, keys map[string]string, validateOnly bool) error {
	action, err := actionOf(keys)
	if err != nil {
		return err
	}
	if action == adminapi.KeyCreate {
		return g.create(ctx, name, keys, "", validateOnly)
	}
	m, err := g.find(name)
	if err != nil {
		return err
	}
	selection := setOf(strings.Split(keys[action], ","))
	switch action {
	case "":
		return m.alter(ctx, keys, "", validateOnly)
	case adminapi.KeyResync:
		return m.resync(ctx, selection, validateOnly)
	case adminapi.KeyDelete:
		return m.exclusively(ctx, func() error { return g.delete(ctx, m, validateOnly) })
	default:
		excluded := policy.MirrorExclusion{Topics: keys[adminapi.KeyPromoteExcludeTopics], Groups: keys[adminapi.KeyPromoteExcludeGroups]}
		return m.exclusively(ctx, func() error { return m.changePromotion(ctx, action, selection, excluded, validateOnly) })
	}
}

// actionOf is empty for a request that only sets options.
func actionOf(keys map[string]string) (string, error) {
	for _, action := range []string{
		adminapi.KeyPromote, adminapi.KeyForcePromote, adminapi.KeyCancelPromote, adminapi.KeyResync, adminapi.KeyDelete, adminapi.KeyCreate,
	} {
		switch value, set := keys[action]; {
		case !set:
		case slices.ContainsFunc(slices.Collect(maps.Keys(keys)), func(key string) bool { return !goesWith(action, key) }):
			return "", refuse("%s must be the only key of its request", action)
		case (action == adminapi.KeyCreate || action == adminapi.KeyDelete) && value != "true":
			return "", refuse("%s must be true", action)
		default:
			return action, nil
		}
	}
	return "", nil
}

// goesWith reports whether a request with an action may have a key.
func goesWith(action, key string) bool {
	promotes := action == adminapi.KeyPromote || action == adminapi.KeyForcePromote
	excludes := key == adminapi.KeyPromoteExcludeTopics || key == adminapi.KeyPromoteExcludeGroups
	return key == action || action == adminapi.KeyCreate || promotes && excludes
}

func checkPattern(key, pattern string) error {
	if len(pattern) > maxPatternBytes {
		return refuse("%s is longer than %d bytes", key, maxPatternBytes)
	}
	if _, err := adminapi.CompilePattern(pattern); err != nil {
		return refuse("%s must be a regular expression, such as orders|visits.*: %v", key, err)
	}
	return nil
}

// setOptions checks the options among keys, and puts them into a definition.
func setOptions(d *policy.Mirror, keys map[string]string) error {
	patterns := map[string]*string{adminapi.KeyTopics: &d.Topics, adminapi.KeyExcludeTopics: &d.ExcludeTopics, adminapi.KeyGroups: &d.Groups}
	switches := map[string]*bool{adminapi.KeyPaused: &d.Paused, adminapi.KeyFollowACLs: &d.Access.Follow}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		var err error
		switch value := keys[key]; key {
		case adminapi.KeyCreate:
		case adminapi.KeySource: // checked by identify
			d.Source = value
		case adminapi.KeyTopics, adminapi.KeyExcludeTopics, adminapi.KeyGroups:
			if err := checkPattern(key, value); err != nil {
				return err
			}
			*patterns[key] = value
		case adminapi.KeyMaxBytesPerSecond:
			d.MaxBytesPerSecond, err = strconv.ParseInt(value, 10, 64)
			if err != nil || d.MaxBytesPerSecond < 0 {
				return refuse("%s must be a number of bytes, or 0 for no limit", key)
			}
		case adminapi.KeyPaused, adminapi.KeyFollowACLs:
			*switches[key], err = strconv.ParseBool(value)
			if err != nil {
				return refuse("%s must be true or false", key)
			}
		default:
			return refuse("a mirror has no key %.64q; client properties are set together, as %s", key, adminapi.KeySource)
		}
	}
	return nil
}

// identify connects to the source of a definition, and returns its cluster id.
func (o *Options) identify(ctx context.Context, d policy.Mirror) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r, err := connect(ctx, o.Dialer, scopeOf(d))
	if err != nil {
		return "", refuse("client properties of the source: %v", err)
	}
	defer r.close()
	var l listing
	if err = r.checkVersions(ctx); err == nil {
		l, err = r.list(ctx)
	}
	switch _, unreachable := errors.AsType[net.Error](err); {
	case unreachable:
		return "", refuseForNow(fmt.Errorf("%w; check that the source runs, and that the brokers of this cluster can reach its bootstrap.servers", err))
	case err != nil:
		return "", refuseForNow(err)
	case l.clusterID == o.ClusterID:
		return "", refuse("the source has this cluster's own id %s; set bootstrap.servers to the cluster to copy from, "+
			"or if the source is a restored copy, start it with kaas.advertised.cluster.id", o.ClusterID)
	}
	return l.clusterID, nil
}

// create defines a mirror. digest is that of its declaration, if it has one.
//
// It skips producer ids before it writes the definition. That step is harmless alone, so an
// interrupted call can be repeated with the same options.
func (g *Manager) create(ctx context.Context, name string, keys map[string]string, digest string, validateOnly bool) (err error) {
	o := &g.options
	if !validName().MatchString(name) {
		return refuse("the name of a mirror has up to 253 letters, digits, dots, underscores and hyphens, and begins with a letter or digit")
	}
	d := policy.Mirror{Topics: adminapi.DefaultTopics, ExcludeTopics: adminapi.DefaultExcludeTopics, Groups: adminapi.DefaultGroups}
	d.Declared.Digest = digest
	if err := setOptions(&d, keys); err != nil {
		return err
	}
	if exists, err := o.checkNew(o.Policy(), name, d); exists || err != nil {
		return err
	}
	d.ClusterID, err = o.identify(ctx, d)
	if err != nil || validateOnly {
		return err
	}
	// Producers that move without a restart keep the source's ids, which must not be given out here.
	err = vfs.BoundedCall{}.Run(ctx, func() (err error) {
		d.ProducerIDsUsed, err = o.ProducerIDs.ProducerIDsUsed()
		if err != nil {
			return err
		}
		return o.ProducerIDs.SkipProducerIDs(time.Now())
	})
	if err != nil {
		return err
	}
	err = o.changePolicy(ctx, func(next *policy.Policy) error {
		exists, err := o.checkNew(next, name, d)
		if !exists && err == nil {
			next.Mirrors[name] = d
		}
		return err
	})
	if err == nil {
		o.Logger.Info().Str("mirror", name).Str("source_cluster_id", d.ClusterID).Msg("mirror created")
	}
	return err
}

// checkNew accepts an existing mirror with the same options, so that a client can repeat its
// request.
func (o *Options) checkNew(p *policy.Policy, name string, d policy.Mirror) (exists bool, _ error) {
	present, exists := p.Mirrors[name]
	d.ClusterID = present.ClusterID
	switch {
	case exists && (present.Final || scopeOf(present) != scopeOf(d) || present.MaxBytesPerSecond != d.MaxBytesPerSecond):
		return true, &adminapi.RefusalError{
			Code: kerr.DuplicateResource, Message: fmt.Sprintf("mirror %s already exists; change it with kaas mirror alter, or choose another name", name),
		}
	case !exists && len(p.Mirrors) >= maxMirrors:
		return false, refuse("a cluster can have %d mirrors; delete one first", maxMirrors)
	}
	return exists, o.checkFollower(p, name, d)
}

// alter sets options. Only new client properties need the source. digest is that of the declaration
// that asks for the change, if one does.
func (m *mirror) alter(ctx context.Context, keys map[string]string, digest string, validateOnly bool) error {
	before := m.definition()
	after := before
	err := setOptions(&after, keys)
	if err == nil {
		err = m.checkFollower(m.Policy(), m.name, after)
	}
	if err == nil && after.Source != before.Source {
		_, err = m.identify(ctx, after)
	}
	if err != nil || validateOnly {
		return err
	}
	return m.exclusively(ctx, func() error {
		err := m.editChecked(ctx, func(p *policy.Policy, d *policy.Mirror) error {
			_ = setOptions(d, keys) // checked above
			d.Declared.Digest = cmp.Or(digest, d.Declared.Digest)
			return m.checkFollower(p, m.name, *d)
		})
		if err == nil {
			m.log.Info().Strs("keys", slices.Sorted(maps.Keys(keys))).Bool("paused", after.Paused).Msg("mirror altered")
		}
		return err
	})
}

func (m *mirror) changePromotion(ctx context.Context, action string, topics []string, excluded policy.MirrorExclusion, validateOnly bool) error {
	err := cmp.Or(m.checkSelection(topics), m.checkExclusion(topics, excluded))
	if err == nil && action == adminapi.KeyCancelPromote {
		err = m.checkCancellation(topics)
	}
	if err == nil && action == adminapi.KeyPromote {
		err = m.checkHasTopics()
	}
	switch {
	case err != nil || validateOnly:
		return err
	case action == adminapi.KeyCancelPromote:
		return m.cancel(ctx, topics)
	}
	if err := m.exclude(ctx, topics, excluded); err != nil {
		return err
	}
	if action == adminapi.KeyForcePromote {
		m.log.Warn().Strs("topics", topics).Msg("forced promotion: records that are not copied yet stay on the source")
		return m.promote(ctx, topics, true)
	}
	return m.plan(ctx, topics)
}

// delete removes a mirror with its credentials, and keeps its topics.
//
// It first releases the topics, which the policy still lists as promoted. An interrupted call can
// therefore be repeated, and no topic belongs to a later mirror of this name.
func (g *Manager) delete(ctx context.Context, m *mirror, validateOnly bool) error {
	if rows := m.following(); len(rows) > 0 {
		return refuse("topics still follow the source (%[1]s); run kaas mirror promote --all %[2]s, or pause the mirror and delete them", some(namesOf(rows)), m.name)
	}
	if clones := m.clones(); len(clones) > 0 {
		return refuse("a rehearsal still has clones; run kaas mirror rehearse %s --remove --prefix=%s", m.name, clones[0].Prefix)
	}
	if validateOnly {
		return nil
	}
	if err := m.Topics.ForgetMirror(ctx, m.name); err != nil {
		return err
	}
	err := m.changePolicy(ctx, func(next *policy.Policy) error {
		delete(next.Mirrors, m.name)
		return nil
	})
	if err == nil {
		g.forget(m)
		m.log.Info().Msg("mirror deleted")
	}
	return err
}
