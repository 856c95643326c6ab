package broker

// Term lets the tests keep the declare.Term of a broker in an atomic.Pointer, and renew it.
type Term = declaredTerm
