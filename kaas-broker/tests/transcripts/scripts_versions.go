package transcripts

// versionScripts are about the request versions that are newer than Kafka 3.7.
func versionScripts() []Script {
	return nil
}
