package topicconfig

// IsNewer reports whether Kafka 3.7 lacks a key that later releases have.
var IsNewer = isNewer
