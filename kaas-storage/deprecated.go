package storage

// ErrMoving is ErrMoved.
//
// Deprecated: Use ErrMoved.
var ErrMoving = ErrMoved
