//go:build crdschema

package v1alpha1

import "k8s.io/apimachinery/pkg/util/intstr"

// This file is for scripts/generate-crds.sh alone, which builds the resource definitions with the
// tag crdschema. Then a generated struct of these types replaces the map in topicconfig.go: only a
// struct can give each key a description and a rule. Keys that are not listed are stored as well,
// since brokers may be newer than the definitions. A number that a rule refuses must be one that
// the brokers refuse: they write into the resource what their clients have set.

// wholeNumber is a whole number.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')",message="write a whole number without a unit"
type wholeNumber intstr.IntOrString

// oneOrMore is a whole number of 1 or more.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 1 : self.matches('^ *[+]?0*[1-9][0-9]* *$')",message="write a whole number of 1 or more, without a unit"
type oneOrMore intstr.IntOrString

// duration is a number of milliseconds from 0, or has a unit.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 0 : self.matches('^ *([+]?[0-9]+|-0+) *$') || self.matches('^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd]) ?)+ *$')",message="write milliseconds as a whole number of 0 or more, or a duration with ms, s, m, h or d, such as 7d"
type duration intstr.IntOrString

// positiveDuration is a number of milliseconds from 1, or has a unit.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 1 : self.matches('^ *[+]?0*[1-9][0-9]* *$') || self.matches('^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd]) ?)+ *$') && self.matches('[1-9]')",message="write milliseconds as a whole number of 1 or more, or a duration with ms, s, m, h or d, such as 7d"
type positiveDuration intstr.IntOrString

// durationOrUnlimited is a number of milliseconds from -1, or has a unit.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= -1 : self.matches('^ *([+]?[0-9]+|-0*1) *$') || self.matches('^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd]) ?)+ *$')",message="write milliseconds as a whole number, or a duration with ms, s, m, h or d, such as 7d; -1 sets no limit"
type durationOrUnlimited intstr.IntOrString

// durationOrInherited is a number of milliseconds from -2, or has a unit.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= -2 : self.matches('^ *([+]?[0-9]+|-0*[12]) *$') || self.matches('^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd]) ?)+ *$')",message="write milliseconds as a whole number of -2 or more, or a duration with ms, s, m, h or d, such as 7d"
type durationOrInherited intstr.IntOrString

// size is a number of bytes from 0, or has a unit.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 0 : self.matches('^ *([+]?[0-9]+|-0+) *$') || self.matches('^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?)) *$')",message="write bytes as a whole number of 0 or more, or a size with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB"
type size intstr.IntOrString

// positiveSize is a number of bytes from 1, or has a unit.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 1 : self.matches('^ *[+]?0*[1-9][0-9]* *$') || self.matches('^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?)) *$') && self.matches('[1-9]')",message="write bytes as a whole number of 1 or more, or a size with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB"
type positiveSize intstr.IntOrString

// sizeOrUnlimited is a number of bytes, or has a unit.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int || self.matches('^ *[+-]?[0-9]+ *$') || self.matches('^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?)) *$')",message="write bytes as a whole number, or a size with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB; -1 sets no limit"
type sizeOrUnlimited intstr.IntOrString

// sizeOrInherited is a number of bytes from -2, or has a unit.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= -2 : self.matches('^ *([+]?[0-9]+|-0*[12]) *$') || self.matches('^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?)) *$')",message="write bytes as a whole number of -2 or more, or a size with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB"
type sizeOrInherited intstr.IntOrString

// cleanupPolicy is a list of retention policies.
//
// +kubebuilder:validation:MaxLength=64
// +kubebuilder:validation:XValidation:rule="self.matches('^ *((compact|delete) *(, *(compact|delete) *)*)?$')",message="write delete, compact, or compact,delete"
type cleanupPolicy string
