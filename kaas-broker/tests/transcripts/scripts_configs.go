package transcripts

// configScripts are about the settings that are newer than Kafka 3.7.
func configScripts() []Script {
	return nil
}
