// Package damage holds the tests of what the log engine does with damaged files: it opens them whole,
// or names the damage and can repair it. KAAS_SEEDS=200 tries more places in each file.
package damage
