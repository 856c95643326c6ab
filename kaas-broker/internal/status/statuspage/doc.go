// Package statuspage serves the read-only status page on the health port.
//
// A broker knows only the partitions that it leads and the groups that it coordinates. It describes
// them in a [Part], which other brokers fetch from its peer port. The broker that serves the page
// merges all parts into a snapshot, and answers the browser with one page of a table at a time.
//
// Parts are read from memory, so the page works while the file server hangs. Parts and snapshots
// are built on demand and cached, so the number of viewers does not change their cost. The only
// background work is for rates and charts: each broker samples the ends of its partitions, and the
// counters of all brokers, so that their history outlasts any one of them.
//
// The browser's side is in the directory assets, and is served as it is written.
package statuspage
