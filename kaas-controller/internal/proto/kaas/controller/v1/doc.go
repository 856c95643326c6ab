// Package controllerv1 has the generated messages and Connect services of the active controller.
package controllerv1
