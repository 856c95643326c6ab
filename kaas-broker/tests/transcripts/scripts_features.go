package transcripts

// featureScripts are about Kafka 4's features.
func featureScripts() []Script {
	return nil
}
