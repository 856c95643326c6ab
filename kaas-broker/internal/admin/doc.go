// Package admin executes kaas's own administrative operations, which package adminapi defines.
//
// An operation is one row in table.go and one function. The row has its ACL, the broker on which it
// runs, whether it may be repeated, and its audit record. Server.Mount puts the table behind
// DescribeConfigs, inside the forwarding and the quotas. So the broker that executes an operation
// also authorizes, counts and audits it.
package admin
