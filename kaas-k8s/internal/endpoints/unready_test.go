package endpoints_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/endpoints"
)

// minute is the state of a cluster for one minute, and the pods that must be patched in it.
type minute struct {
	pods    string // a letter for each: s is serving, u is unready, and t is terminating
	fenced  []int32
	outage  bool // of the API server
	rejoins bool // the brokers return during the first call
	want    []string
}

func TestMarkUnready(t *testing.T) {
	one, patched := []int32{1}, []string{"kaas-1"}
	for name, minutes := range map[string][]minute{
		"once for each fencing": {
			{pods: "sss", fenced: one, want: patched}, {pods: "sss", fenced: one}, {pods: "sss"}, {pods: "sss", fenced: one, want: patched},
		},
		"two brokers":          {{pods: "sss", fenced: []int32{1, 2}, want: []string{"kaas-1", "kaas-2"}}},
		"pods without clients": {{pods: "sut", fenced: []int32{1, 2, 3}}},
		"the last endpoint":    {{pods: "ust", fenced: one}, {pods: "sst", fenced: one, want: patched}},
		"only fenced ones":     {{pods: "uss", fenced: []int32{1, 2}}},
		"an outage":            {{pods: "ss", fenced: one, outage: true}, {pods: "ss", fenced: one, want: patched}},
		"back in an outage":    {{pods: "ss", fenced: one, outage: true}, {pods: "ss"}},
		"back during the call": {{pods: "ss", fenced: one, rejoins: true}},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { playMinutes(t, minutes) }) })
	}
}

func playMinutes(t *testing.T, minutes []minute) {
	var (
		mu      sync.Mutex
		now     minute
		patched []string
	)
	podOf := func(broker int32) string { return fmt.Sprint("kaas-", broker) }
	api := fake.NewClientBuilder().WithScheme(runtime.NewScheme()).WithInterceptorFuncs(interceptor.Funcs{
		List: func(_ context.Context, _ client.WithWatch, list client.ObjectList, _ ...client.ListOption) error {
			mu.Lock()
			defer mu.Unlock()
			var slice discoveryv1.EndpointSlice
			for i, state := range now.pods {
				slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{
					TargetRef:  &corev1.ObjectReference{Name: podOf(int32(i)), UID: types.UID("uid-" + podOf(int32(i)))},
					Conditions: discoveryv1.EndpointConditions{Ready: new(true), Serving: new(state != 'u'), Terminating: new(state == 't')},
				})
			}
			if list.(*discoveryv1.EndpointSliceList).Items = []discoveryv1.EndpointSlice{slice}; now.rejoins {
				now.fenced = nil
			}
			return nil
		},
		SubResourcePatch: func(_ context.Context, _ client.Client, _ string, o client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
			mu.Lock()
			defer mu.Unlock()
			if now.outage {
				return errors.New("unavailable")
			}
			var pod corev1.Pod
			data, _ := patch.Data(o)
			err := json.Unmarshal(data, &pod)
			if c := pod.Status.Conditions; string(pod.UID) != "uid-"+o.GetName() || len(c) != 1 || c[0].Type != corev1.PodReady || c[0].Status != corev1.ConditionFalse {
				t.Errorf("%s gets the patch %s", o.GetName(), data)
			}
			patched = append(patched, o.GetName())
			return err
		},
	}).Build()
	go endpoints.MarkUnready(t.Context(), endpoints.UnreadyOptions{
		Client: api, Namespace: "data", Service: "kaas-brokers", PodOf: podOf,
		Fenced: func() []int32 {
			mu.Lock()
			defer mu.Unlock()
			return now.fenced
		},
	})
	for i, next := range minutes {
		mu.Lock()
		now, patched = next, nil
		mu.Unlock()
		time.Sleep(time.Minute)
		synctest.Wait()
		if !slices.Equal(patched, next.want) {
			t.Errorf("minute %d: patched %v, want %v", i, patched, next.want)
		}
	}
}
