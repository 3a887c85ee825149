package spelling

import "github.com/hbollon/go-edlib"

// maxTypoLength bounds the words that are compared: no name is nearly as long, and comparing takes time.
const maxTypoLength = 100

// Nearest returns the candidate with the smallest edit distance to word, if that is small enough for word to
// be a typo of it: at most a third of its length, and one at least.
func Nearest(word string, candidates []string) (string, bool) {
	if len(word) > maxTypoLength {
		return "", false
	}
	best, bestDistance := "", max(1, len(word)/3)+1
	for _, candidate := range candidates {
		if d := Distance(word, candidate); d < bestDistance {
			best, bestDistance = candidate, d
		}
	}
	return best, best != ""
}

// Distance is the number of characters to insert, remove, replace or swap with a neighbour to turn a into b.
func Distance(a, b string) int { return edlib.OSADamerauLevenshteinDistance(a, b) }
