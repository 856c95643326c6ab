// Package addresses reads what a broker advertises to clients outside of Kubernetes.
//
// The operator writes these addresses into a ConfigMap, and the kubelet keeps the pod's file of it
// current. So a broker starts without the operator and without the API server. The file has a line
// LISTENER=HOST:PORT for each listener whose address is known. Beside it, a file POD.LISTENER.pending
// exists while the load balancer or route for that address is missing.
package addresses
