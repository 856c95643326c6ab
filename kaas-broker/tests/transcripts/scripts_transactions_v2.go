package transcripts

// transactionV2Scripts are about the second transaction protocol (KIP-890).
func transactionV2Scripts() []Script {
	return nil
}
