// Package operator is the Kubernetes operator of kaas. It creates Secrets with users' passwords and
// certificates, and the Services, certificates and routes of listeners.
//
// It mounts no volume and never connects to a broker. Topics, ACLs and quotas belong to the broker
// that is the cluster's controller. While the operator is down, clients notice nothing.
//
// Every reconciler follows three rules. It derives all that it writes from objects in the API
// server, so a restart at any point converges. It writes nothing when an object is already right.
// Every update carries the resourceVersion that was read, so a former leader that wakes up cannot
// overwrite a change that it has not seen. It can still act on an outdated spec. The leader repairs
// that. Two changes cannot be repaired: new credentials, and the deletion of a listener's objects.
// Before these the spec is read again from the API server.
package operator
