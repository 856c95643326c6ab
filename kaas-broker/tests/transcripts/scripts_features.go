package transcripts

import "github.com/twmb/franz-go/pkg/kmsg"

// featureScripts are about Kafka 4's features.
func featureScripts() []Script {
	return []Script{{Name: "update-features-v2", Kafka: kafka43, Run: updateFeaturesV2Script}}
}

func updateFeaturesV2Script(t *Talk) {
	const groups, transactions = "group.version", "transaction.version"
	ask := func(name string, requests ...*kmsg.UpdateFeaturesRequest) {
		all := kmsg.NewPtrUpdateFeaturesRequest()
		all.ValidateOnly = true
		for _, r := range requests {
			all.FeatureUpdates = append(all.FeatureUpdates, r.FeatureUpdates...)
		}
		t.Ask(name, 2, all)
	}
	ask("nothing")
	ask("the present levels", updateFeature(groups, 1, upgrade), updateFeature(transactions, 2, upgrade))
	ask("downgrades to the present levels", updateFeature(groups, 1, safeDowngrade), updateFeature(transactions, 2, unsafeDowngrade))
	ask("a level above the highest", updateFeature(groups, 2, upgrade))
	ask("a negative level", updateFeature(transactions, -1, safeDowngrade))
	ask("an upgrade to a lower level", updateFeature(transactions, 1, upgrade))
	ask("an unknown kind of change", updateFeature(groups, 1, 4))
	ask("an unknown feature", updateFeature("no.such.version", 1, upgrade))
	ask("one of two fails", updateFeature(groups, 1, upgrade), updateFeature(transactions, 3, upgrade))
	ask("a feature twice, the first invalid", updateFeature(groups, 2, upgrade), updateFeature(groups, 1, upgrade))
	ask("a feature twice, the second invalid", updateFeature(groups, 1, upgrade), updateFeature(groups, 2, upgrade))
	ask("group.version is disabled", updateFeature(groups, 0, safeDowngrade))
	ask("transaction.version is lowered", updateFeature(transactions, 1, safeDowngrade))
	ask("the metadata.version of Kafka 4.3", updateFeature(metadataVersion, 30, upgrade))
}
