package spelling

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

// Distance is the number of bytes to insert, remove, replace or swap with a neighbour that turns a into b.
func Distance(a, b string) int {
	before, previous, current := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range previous {
		previous[j] = j
	}
	for i := 1; i <= len(a); i++ {
		current[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			current[j] = min(previous[j]+1, current[j-1]+1, previous[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				current[j] = min(current[j], before[j-2]+1)
			}
		}
		before, previous, current = previous, current, before
	}
	return previous[len(b)]
}
