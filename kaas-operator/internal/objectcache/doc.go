// Package objectcache keeps the content of other programs' objects out of the operator's memory.
//
// Label selectors cannot do that alone. The operator must notice a change of a password's Secret,
// which has no label of kaas, and a foreign Service that has the name of a listener's. So its caches
// see every object of a kind, under these rules:
//
//   - A foreign object is stored as a stub, which has only its name and version (stubs.go).
//   - Lists are read in small pages, and each page is reduced before the next one (pages.go).
//   - A foreign Secret's content is read from the API server when a reconciler gets it (client.go).
//
// A list from the cache returns the stubs. They have no labels, so no selector of kaas matches them.
package objectcache
