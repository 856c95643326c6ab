package transcripts

// consumerScripts are about the consumer group protocol (KIP-848).
func consumerScripts() []Script {
	return nil
}
