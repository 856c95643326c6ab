// Package offlinetest has only tests: those of the offline commands beside brokers, in virtual time.
package offlinetest
