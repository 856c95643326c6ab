package codec_test

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-codec/internal/testtier"
)

// Clients of later versions may put tagged fields of any number everywhere, and they are skipped
// (KIP-482). The lowest numbers are the ones that kmsg may know from later versions.
func TestDecodeRequestSkipsUnknownTags(t *testing.T) {
	testtier.Change(t)
	eachVersion(t, func(t *testing.T, h codec.RequestHeader, random *rand.Rand) {
		if spec, _ := latest.Lookup(h.Key); !spec.Flexible(h.Version) {
			return
		}
		for range samplesPerVersion {
			request := kmsg.RequestForKey(h.Key)
			fill(random, request)
			request.SetVersion(h.Version)
			resetLaterTags(request)
			eachTags(reflect.ValueOf(request).Elem(), func(_ any, tags *kmsg.Tags) { *tags = kmsg.Tags{} })
			want := request.AppendTo(nil)
			eachTags(reflect.ValueOf(request).Elem(), func(owner any, tags *kmsg.Tags) {
				first := uint32(0)
				switch owner.(type) {
				case *kmsg.FetchRequest:
					first = 2 // Kafka knows the ones before
				case *kmsg.FetchRequestTopicPartition:
					first = uint32(max(0, h.Version-16)) // v17 and v18 each define one
				case *kmsg.FetchRequestReplicaState:
					if h.Version < 15 {
						return // must be absent
					}
				}
				for number := first; number < first+6; number++ {
					tags.Set(number, []byte("later")[:random.IntN(6)])
				}
			})
			body := request.AppendTo(nil)
			got, err := latest.DecodeRequest(h, body)
			if err != nil {
				t.Fatalf("%x: %v", body, err)
			}
			eachTags(reflect.ValueOf(got).Elem(), func(_ any, tags *kmsg.Tags) { *tags = kmsg.Tags{} })
			if again := got.AppendTo(nil); !bytes.Equal(again, want) {
				t.Fatalf("read as\n%x, without tags it is\n%x", again, want)
			}
		}
	})
}

// eachTags visits the unknown tags of every structure in a message.
func eachTags(v reflect.Value, visit func(owner any, tags *kmsg.Tags)) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if tags, is := v.Field(i).Addr().Interface().(*kmsg.Tags); is {
				visit(v.Addr().Interface(), tags)
				continue
			}
			eachTags(v.Field(i), visit)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			eachTags(v.Elem(), visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			eachTags(v.Index(i), visit)
		}
	default:
	}
}
