// Package controller is the root of the module that elects a cluster's active controller, and
// decides which topics exist and which broker leads each partition. It has no code of its own.
//
// Package balancer plans partition leadership, and is useful alone. Package declare has the types
// for a platform that declares topics and users. Packages assignment and policy read what a
// cluster has stored. Packages election, active, session and trust form a cluster together, and
// kaas-broker shows how to connect them.
package controller
