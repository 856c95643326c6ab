package protocol

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// offeredVersions returns the function that gives the highest version of an API that is offered
// now.
func offeredVersions(api API, decodable codec.ApiSpec) func() int16 {
	if api.MaxVersion != nil {
		return func() int16 { return min(api.MaxVersion(), decodable.MaxVersion) }
	}
	baseline, _ := codec.Lookup(api.Key)
	return func() int16 { return baseline.MaxVersion }
}

// offered is the row's spec with the versions that are offered now. The range may be empty.
func (r *row) offered() codec.ApiSpec {
	spec := r.spec
	spec.MaxVersion = r.highest()
	return spec
}

// advertised lists the APIs that are offered now, ascending by key.
func (g *gate) advertised() []codec.ApiSpec {
	specs := make([]codec.ApiSpec, 0, len(g.rows))
	for _, r := range g.rows {
		if spec := r.offered(); spec.MaxVersion >= spec.MinVersion {
			specs = append(specs, spec)
		}
	}
	slices.SortFunc(specs, func(a, b codec.ApiSpec) int { return int(a.Key) - int(b.Key) })
	return specs
}
