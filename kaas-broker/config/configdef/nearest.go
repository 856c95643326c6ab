package configdef

import (
	"strings"

	"github.com/agnivade/levenshtein"
)

// Nearest returns the name with the smallest edit distance to wanted, compared without regard to
// case and with underscores and hyphens read as dots. It returns "" when even the best shares too
// little to be what was meant: more than a third of its letters would have to change.
func Nearest(wanted string, names []string) string {
	wanted = fold(wanted)
	best, bestDistance := "", len(wanted)
	for _, name := range names {
		longer, shorter := max(len(wanted), len(name)), min(len(wanted), len(name))
		if (longer-shorter)*3 > longer {
			continue // the distance is no less than the difference; a name of a client may be long
		}
		distance := levenshtein.ComputeDistance(wanted, fold(name))
		if distance < bestDistance {
			best, bestDistance = name, distance
		}
	}
	if bestDistance*3 > max(len(wanted), len(best)) {
		return ""
	}
	return best
}

func fold(name string) string {
	return strings.NewReplacer("_", ".", "-", ".").Replace(strings.ToLower(name))
}
