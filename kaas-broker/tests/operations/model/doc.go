// Package model predicts what a cluster does with each line of a script, and checks what its clients
// then see. It states what users are promised, and imports no code of the broker. Where the broker
// breaks a promise, fix the broker: never add an exception here.
//
// [Model.Predict] applies a line to a copy of the model. [Model.Check] compares a [View] with it,
// and learns what the manual leaves open: topic ids, the offsets of transaction markers, and the
// instant at which something expires. Whatever can expire first becomes optional, and later forbidden.
package model
