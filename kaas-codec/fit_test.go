package codec_test

import (
	"math"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// readBack decodes the body of an encoded response.
func readBack[R kmsg.Response](t *testing.T, sent R, frame []byte) R {
	t.Helper()
	got := kmsg.ResponseForKey(sent.Key())
	got.SetVersion(sent.GetVersion())
	header := 8
	if sent.IsFlexible() {
		header++
	}
	if err := got.ReadFrom(frame[header:]); err != nil {
		t.Fatal(err)
	}
	return got.(R)
}

func expectCut(t *testing.T, got, whole string) {
	t.Helper()
	kept, marked := strings.CutSuffix(got, "...")
	if !marked || len(got) > math.MaxInt16 || len(got) < math.MaxInt16-utf8.UTFMax || !utf8.ValidString(got) || !strings.HasPrefix(whole, kept) {
		t.Errorf("%d bytes became %d, which end in %q", len(whole), len(got), got[max(len(got)-8, 0):])
	}
}

func TestOversizedStringsAreCut(t *testing.T) {
	long, longest := strings.Repeat("€", 11_000), strings.Repeat("x", math.MaxInt16)
	for _, version := range []int16{1, 7} {
		sent := &kmsg.CreateTopicsResponse{Version: version, Topics: []kmsg.CreateTopicsResponseTopic{
			{Topic: longest, ErrorCode: 17, ErrorMessage: new(long)}, {Topic: long},
		}}
		got := readBack(t, sent, codec.AppendResponse(nil, codec.RequestHeader{}, sent))
		expectCut(t, *got.Topics[0].ErrorMessage, long)
		expectCut(t, got.Topics[1].Topic, long)
		if got.Topics[0].Topic != longest || got.Topics[0].ErrorCode != 17 || got.Topics[1].ErrorMessage != nil {
			t.Errorf("v%d: fields that fit have changed", version)
		}
		if *sent.Topics[0].ErrorMessage != long || sent.Topics[1].Topic != long {
			t.Errorf("v%d: the caller's strings have changed", version)
		}
	}
	sent := &kmsg.ShareFetchResponse{Version: 1, ErrorMessage: &long}
	frame, _ := codec.AppendShareFetchResponse(nil, codec.RequestHeader{}, sent, nil)
	expectCut(t, *readBack(t, sent, frame).ErrorMessage, long)
}
