package protocol_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

func negotiate(c *client, version int16) *kmsg.ApiVersionsResponse {
	c.t.Helper()
	return call[*kmsg.ApiVersionsResponse](c, &kmsg.ApiVersionsRequest{Version: version, ClientSoftwareName: "test", ClientSoftwareVersion: "1"})
}

// highestAdvertised is -1 for a key that ApiVersions does not list.
func highestAdvertised(c *client, key kmsg.Key) int16 {
	c.t.Helper()
	for _, row := range negotiate(c, 3).ApiKeys {
		if row.ApiKey == key.Int16() {
			if row.MaxVersion < 0 {
				c.t.Errorf("%s is listed without a version", key.Name())
			}
			return row.MaxVersion
		}
	}
	return -1
}

func TestNewerVersionsAreNotOfferedByDefault(t *testing.T) {
	client := dial(t, serve(t, protocol.Config{APIs: []protocol.API{metadata()}}))
	if got := highestAdvertised(client, kmsg.Metadata); got != 12 {
		t.Errorf("Metadata is advertised up to v%d, want v12", got)
	}
	client.send(&kmsg.MetadataRequest{Version: 13})
	client.closed()
}

func TestOfferChangesWhileTheServerRuns(t *testing.T) {
	var offer atomic.Int32
	api := metadata()
	api.MaxVersion = func() int16 { return int16(offer.Load()) }
	server := serve(t, protocol.Config{APIs: []protocol.API{api}})
	for _, c := range []struct{ offer, advertised, refused int16 }{{99, 13, 14}, {13, 13, 14}, {12, 12, 13}, {-1, -1, 0}} {
		offer.Store(13)
		client := dial(t, server)
		call[*kmsg.MetadataResponse](client, &kmsg.MetadataRequest{Version: 13})
		offer.Store(int32(c.offer))
		if got := highestAdvertised(client, kmsg.Metadata); got != c.advertised {
			t.Errorf("offer %d: advertised up to v%d, want v%d", c.offer, got, c.advertised)
		}
		client.send(&kmsg.MetadataRequest{Version: c.refused})
		client.closed()
	}
}

func TestNewerKeysNeedMaxVersion(t *testing.T) {
	api := metadata()
	api.Key = kmsg.ConsumerGroupHeartbeat.Int16()
	config := protocol.Config{Listeners: []protocol.Listener{{Name: "PLAINTEXT", Address: "127.0.0.1:0"}}, APIs: []protocol.API{api}}
	if _, err := protocol.New(config); err == nil {
		t.Error("a row without MaxVersion was accepted")
	}
	config.APIs[0].MaxVersion = func() int16 { return 1 }
	if got := highestAdvertised(dial(t, serve(t, config)), kmsg.ConsumerGroupHeartbeat); got != 1 {
		t.Errorf("advertised up to v%d, want v1", got)
	}
}

func TestFeaturesWithLevelZero(t *testing.T) {
	features := []protocol.Feature{{Name: "always", Lowest: 1, Highest: 2, Level: 1}, {Name: "on", Highest: 1, Level: 1}, {Name: "off", Highest: 1}}
	all := []string{"always", "on", "off"}
	for _, c := range []struct {
		v4                   bool
		version              int16
		supported, finalized []string
	}{
		{false, 3, all, all},
		{true, 3, all[:1], all[:2]},
		{true, 4, all, all[:2]},
	} {
		t.Run(fmt.Sprintf("APIVersionsV4=%t/v%d", c.v4, c.version), func(t *testing.T) {
			response := negotiate(dial(t, serve(t, protocol.Config{Features: features, APIVersionsV4: c.v4})), c.version)
			var supported, finalized []string
			for _, feature := range response.SupportedFeatures {
				supported = append(supported, feature.Name)
			}
			for _, feature := range response.FinalizedFeatures {
				finalized = append(finalized, feature.Name)
			}
			if !slices.Equal(supported, c.supported) || !slices.Equal(finalized, c.finalized) {
				t.Errorf("supported %q, finalized %q; want %q and %q", supported, finalized, c.supported, c.finalized)
			}
		})
	}
}
