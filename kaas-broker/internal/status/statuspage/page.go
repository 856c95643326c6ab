package statuspage

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"path"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
)

//go:embed assets/*.html assets/*.css assets/*.js assets/*.svg
var assets embed.FS

// contentTypes does not depend on the machine's MIME database, which browsers would have to trust.
var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".svg":  "image/svg+xml",
}

// contentSecurityPolicy allows only the page's own files. With Trusted Types required and no policy
// allowed, the browser refuses to parse any string as HTML.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// Page is the status page of one broker. The zero value is ready to use, and answers 503 for data
// unless Run is running.
type Page struct {
	// Off hides this broker's part from the others.
	Off bool

	running atomic.Pointer[caches]
}

type caches struct {
	recorder *recorder
	part     *cache[*Part]
	snapshot *cache[*snapshot]
	// querying admits one table query at a time, so that viewers cannot occupy every processor.
	querying chan struct{}
}

// Run samples the source and serves its data until ctx ends. peers returns the HTTP client that
// authenticates this broker to the others. It may return nil in a cluster of one.
func (p *Page) Run(ctx context.Context, source Source, peers func() *http.Client) {
	samples := &recorder{source: source, peers: peers, started: time.Now()}
	local := newCache(func() *Part {
		part := source.Part()
		part.Sampled = true
		samples.partitions.fill(part.Logs)
		return part
	})
	// A snapshot is shared, so the request that happens to build it must not cancel it.
	merged := newCache(func() *snapshot {
		own, _ := local.get(context.WithoutCancel(ctx))
		c := &cluster{Metadata: source.Metadata(), self: own.Node}
		c.parts, c.missing = gather(ctx, peers(), c.self, c.Brokers)
		c.parts[c.self] = own
		c.history = samples.history(ctx)
		return newSnapshot(c)
	})
	p.running.Store(&caches{recorder: samples, part: local, snapshot: merged, querying: make(chan struct{}, 1)})
	defer p.running.Store(nil)

	tick := time.NewTicker(sampleInterval)
	defer tick.Stop()
	for {
		samples.sample(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// ServeHTTP serves the page at / and its files and data below /status/. The page uses relative
// links, so it also works behind a proxy that adds a path prefix.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", contentSecurityPolicy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("Cache-Control", "no-store")
	switch dir, name := path.Split(r.URL.Path); {
	case r.URL.Path == "/":
		serveAsset(w, r, "index.html")
	case dir != "/status/" || name == "index.html":
		http.NotFound(w, r)
	case queries[name] != nil:
		p.serveQuery(w, r, queries[name])
	default:
		serveAsset(w, r, name)
	}
}

func serveAsset(w http.ResponseWriter, r *http.Request, name string) {
	content, err := assets.ReadFile("assets/" + name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", contentTypes[path.Ext(name)])
	_, _ = w.Write(content) // the client has gone
}

type query func(*snapshot, url.Values) (any, error)

// queries are the page's data. A topic or group that does not exist is null, and has empty tables.
var queries = map[string]query{
	"overview": func(s *snapshot, _ url.Values) (any, error) { return s.overview, nil },
	"topics":   func(s *snapshot, q url.Values) (any, error) { return s.topics.query(q) },
	"groups":   func(s *snapshot, q url.Values) (any, error) { return s.groups.query(q) },
	"moves":    func(s *snapshot, q url.Values) (any, error) { return s.moves.query(q) },
	"mirrors":  func(s *snapshot, q url.Values) (any, error) { return s.mirrors.query(q) },
	"topic":    func(s *snapshot, q url.Values) (any, error) { return s.topicHeading(q.Get("topic")), nil },
	"group":    func(s *snapshot, q url.Values) (any, error) { return s.groupHeading(s.group(q).Name), nil },
	"settings": func(s *snapshot, q url.Values) (any, error) {
		return newTable(settingColumns, s.settingRows(q.Get("topic"))).query(q)
	},
	"readers": func(s *snapshot, q url.Values) (any, error) {
		return newTable(groupColumns, s.readerRows(q.Get("topic"))).query(q)
	},
	"partitions": func(s *snapshot, q url.Values) (any, error) {
		return newTable(partitionColumns, s.partitions[q.Get("topic")]).query(q)
	},
	"members": func(s *snapshot, q url.Values) (any, error) {
		return newTable(memberColumns, s.memberRows(s.group(q))).query(q)
	},
	"offsets": func(s *snapshot, q url.Values) (any, error) {
		return newTable(offsetColumns, s.assignedOffsetRows(s.group(q))).query(q)
	},
}

func (p *Page) serveQuery(w http.ResponseWriter, r *http.Request, run query) {
	running := p.running.Load()
	if running == nil {
		http.Error(w, "this broker "+peercall.ErrStarting.Error(), http.StatusServiceUnavailable)
		return
	}
	answer, err := running.answer(r.Context(), run, r.URL.Query())
	switch {
	case err == nil:
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answer) // the client has gone
	case !errors.Is(err, context.Canceled):
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
}

func (c *caches) answer(ctx context.Context, run query, q url.Values) (any, error) {
	s, err := c.snapshot.get(ctx)
	if err != nil {
		return nil, err
	}
	select {
	case c.querying <- struct{}{}:
		defer func() { <-c.querying }()
		return run(s, q)
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
