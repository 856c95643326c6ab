package config

import "maps"

// WithRetention returns c with further settings that decide how long records, offsets and deleted
// topics stay, as if the broker had been started with them. Invalid ones are left out. c is not
// changed.
func (c *Config) WithRetention(settings map[string]string) *Config {
	if len(settings) == 0 {
		return c
	}
	given := newSettings()
	for key, text := range settings {
		given.add([]setting{{key: key, raw: text}})
	}
	next := new(*c)
	next.Values.given = given.parse()
	maps.Copy(next.Values.given, c.Values.given)
	b := next.Values.builder()
	next.Topics.SoftDelete = b.topics().SoftDelete
	next.Groups.OffsetRetention = b.groups().OffsetRetention
	next.Storage.RetentionInterval = b.storage().RetentionInterval
	next.Storage.CompactionInterval = b.storage().CompactionInterval
	next.RemoteStorage.DeleteDelay = next.Values.RemoteStorage().DeleteDelay
	return next
}
