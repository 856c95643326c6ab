// Package bubble plays seeds of a test, each in a process of its own and there in a bubble of
// testing/synctest, so that a seed which has failed fails again.
//
// The process is built with four changes to the runtime of Go (runtime.go), which no released code
// has:
//
//   - Goroutines get the same random numbers each time, on any thread. Those decide the order of
//     maps, of simultaneous timers, and of the cases of a select.
//   - A goroutine that waits for a lock lets virtual time advance. In a bubble that holds a whole
//     cluster, locks are held over file calls that take time or hang.
//   - For the first minute, no goroutine loses the processor for running long or for a system call.
//     Otherwise the load of the machine would decide the order of goroutines.
//   - Objects get no finalizers, which would run outside of the bubble.
//
// It also has one processor for goroutines, no preemption, and seeded randomness for cryptography.
// What is left to chance is the start of the process, and whatever is done by real time. On a busy
// machine, about one run in twenty still differs from the others.
package bubble
