package config_test

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

func TestNewerKeysAreKafkas(t *testing.T) {
	type newerKey struct {
		recordedKey
		Internal bool
	}
	var rows []newerKey
	for _, version := range []string{"4.3.1", "4.4.0"} {
		var added []newerKey
		data, err := os.ReadFile("testdata/kafka-" + version + "-broker.json")
		if err = errors.Join(err, json.Unmarshal(data, &added)); err != nil {
			t.Fatal(err)
		}
		rows = append(rows, added...)
	}
	untyped := []string{
		"config.providers", "errors.deadletterqueue.auto.create.topics.enable", "errors.deadletterqueue.topic.name.prefix",
		"group.streams.assignors", "group.streams.topology.description.plugin.class",
	}
	keys, matched := config.NewerKeys(), 0
	for _, row := range rows {
		if key, known := config.FindRunning(row.Name); !known || row.Sensitive && !key.Sensitive() {
			t.Errorf("%s: known %v, %+v", row.Name, known, key)
		}
		at := slices.IndexFunc(keys, func(key config.Key) bool { return key.Name == row.Name })
		if at < 0 {
			if !row.Internal && !strings.HasPrefix(row.Name, "sasl.") && !slices.Contains(untyped, row.Name) {
				t.Errorf("%s is missing", row.Name)
			}
			continue
		}
		matched++
		key := keys[at]
		if key.Type.String() != row.Type || key.Dynamic != row.Dynamic || !same(defaultOf(key), row.Default) {
			t.Errorf("key %+v, recorded %+v", key, row)
		}
		if _, _, err := (config.Values{}).CheckChange(key.Name, key.Default, true); err != nil {
			t.Errorf("changing %s while the broker runs: %v", key.Name, err)
		}
		c := load(t, nil, []string{config.Variable(key.Name) + "=" + key.Default}, "")
		if warned := len(c.Warnings) > 0; warned == key.Served && key.Default != "" {
			t.Errorf("%s: warnings %v", key.Name, c.Warnings)
		}
	}
	if matched != len(keys) {
		t.Errorf("Kafka has %d of the %d keys", matched, len(keys))
	}
}

func TestNewerKeysAreDescribedWhereSetOrNamed(t *testing.T) {
	values := load(t, nil, nil, "compression.gzip.level=9").Values.Under(nil, map[string]string{"compression.zstd.level": "7"})
	var got []string
	for _, entry := range append(values.Describe(nil), values.Describe([]string{"compression.lz4.level"})...) {
		if strings.HasPrefix(entry.Name, "compression.") && entry.Name != "compression.type" {
			got = append(got, entry.Name+"="+*entry.Value+" "+entry.Source.String())
		}
	}
	want := []string{
		"compression.gzip.level=9 STATIC_BROKER_CONFIG", "compression.zstd.level=7 DYNAMIC_DEFAULT_BROKER_CONFIG", "compression.lz4.level=9 DEFAULT_CONFIG",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestInvalidValuesOfNewerKeys(t *testing.T) {
	for name, text := range map[string]string{
		"compression.gzip.level": "0", "compression.lz4.level": "18", "compression.zstd.level": "23",
		"group.consumer.assignment.interval.ms": "15001", "group.streams.assignment.interval.ms": "15001",
	} {
		if _, _, err := (config.Values{}).CheckChange(name, text, true); !errors.Is(err, configdef.ErrInvalidValue) {
			t.Errorf("changing %s to %s: %v", name, text, err)
		}
		expectRefused(t, name+"="+text, name)
	}
}

func TestCordonedLogDirsStopsTheStart(t *testing.T) {
	expectRefused(t, "cordoned.log.dirs=*", "mark a volume with :cordoned")
}

// Earlier releases accepted every newer key as a dynamic setting, and stored it without its value.
func TestDynamicSettingsWithoutEffectAreStillAccepted(t *testing.T) {
	for name, text := range map[string]string{
		"group.share.max.size": "10", "group.consumer.migration.policy": "disabled",
		"remote.log.manager.follower.thread.pool.size": "many", "cordoned.log.dirs": "*",
	} {
		if kept, keep, err := (config.Values{}).CheckChange(name, text, true); kept != "" || !keep || err != nil {
			t.Errorf("%s=%s: kept %q, %v, %v", name, text, kept, keep, err)
		}
	}
}

// kafka-configs.sh of Kafka 3.7 deletes only the settings that DescribeConfigs shows as dynamic.
func TestStoredSettingsOfEarlierReleasesAreDescribed(t *testing.T) {
	for _, key := range config.NewerKeys() {
		if key.Name == "max.decompressed.message.bytes" {
			continue // earlier releases refused it
		}
		stored := map[string]string{key.Name: ""}
		own, common := config.Values{}.Under(stored, nil), config.Values{}.Under(nil, stored)
		if got := own.DescribeChanged(); len(got) != 1 || got[0].Name != key.Name || got[0].Source != configdef.SourceDynamicBroker {
			t.Errorf("%s of one broker: %+v", key.Name, got)
		}
		if got := common.DescribeCommon(); len(got) != 1 || got[0].Source != configdef.SourceDynamicDefaultBroker {
			t.Errorf("%s of all brokers: %+v", key.Name, got)
		}
		if value, _ := own.Lookup(key.Name); value.Text() != key.Default {
			t.Errorf("%s is %q, want its default", key.Name, value.Text())
		}
	}
}
