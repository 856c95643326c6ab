package objectcache

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/cache"
)

// PageSize bounds the memory for one response to a list, because an object can have 1 MiB.
const PageSize = 20

type newInformer = func(cache.ListerWatcher, runtime.Object, time.Duration, cache.Indexers) cache.SharedIndexInformer

// pagingInformers is for API servers that cannot stream a list. client-go would ask them for all
// objects in one response, and transform them only afterwards.
func pagingInformers(transform cache.TransformFunc) newInformer {
	return func(source cache.ListerWatcher, example runtime.Object, resync time.Duration, indexers cache.Indexers) cache.SharedIndexInformer {
		whole := cache.ToListerWatcherWithContext(source)
		paged := &cache.ListWatch{
			ListWithContextFunc: func(ctx context.Context, _ metav1.ListOptions) (runtime.Object, error) {
				return listReduced(ctx, whole, transform)
			},
			WatchFuncWithContext: whole.WatchWithContext,
		}
		return cache.NewSharedIndexInformer(paged, example, resync, indexers)
	}
}

// listReduced asks for the latest version, because the API server ignores the limit for version 0.
func listReduced(ctx context.Context, source cache.ListerWithContext, transform cache.TransformFunc) (runtime.Object, error) {
	var items []runtime.Object
	options := metav1.ListOptions{Limit: PageSize}
	for {
		page, err := source.ListWithContext(ctx, options)
		if err != nil {
			return nil, err
		}
		// An item that pointed into the page would keep all of the page in memory.
		err = meta.EachListItemWithAlloc(page, func(item runtime.Object) error {
			reduced, err := transform(item)
			if object, is := reduced.(runtime.Object); is {
				items = append(items, object)
			}
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("reduce a page of objects: %w", err)
		}
		list, err := meta.ListAccessor(page)
		if err != nil {
			return nil, fmt.Errorf("read a page of objects: %w", err)
		}
		options.Continue = list.GetContinue()
		if options.Continue == "" {
			return page, meta.SetList(page, items)
		}
	}
}
