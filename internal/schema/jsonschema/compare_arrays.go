package jsonschema

import (
	"fmt"
	"slices"
)

func (c *comparison) compareArrays(r *node, w *conjunction) findings {
	found := compareCounts("ITEMS", "items", r.itemCount, w.itemCount)
	isUnique := w.itemCount.max <= 1 || slices.ContainsFunc(w.nodes, func(n *node) bool { return n.uniqueItems })
	if r.uniqueItems && !isUnique {
		found.add("", refuse("UNIQUE_ITEMS_ADDED", "the reader requires unique items, but the writer does not"))
	}
	// The index after the longest tuple stands for all later items.
	rest := max(len(r.prefixItems), longestPrefix(w.nodes))
	for i := 0; i <= rest && i < w.itemCount.max && r.item(i) != nil && c.err == nil; i++ {
		item, step := c.itemOf(w, i), fmt.Sprintf("[%d]", i)
		if i == rest {
			step = "[*]"
		}
		refused := c.includesPart(r.item(i), item)
		switch {
		case refused == nil:
		case isFalse(r.item(i)) && i == rest:
			refused = refuse("ADDITIONAL_ITEMS_REMOVED", "the writer allows further items, but the reader does not")
		case isFalse(r.item(i)):
			refused = refuse("ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
				"the writer allows the item, but the reader does not")
		case i < rest && c.isOpen(item):
			refused = refuse("ITEM_ADDED_TO_OPEN_CONTENT_MODEL",
				"the reader restricts the item, but the writer allows any value for it")
		}
		found.add(step, refused)
	}
	if r.contains != nil && !c.satisfiesContains(r, w) {
		found.add("", refuse("CONTAINS_NARROWED",
			`the reader requires %s items that match "contains", but the writer does not`, r.containsCount))
	}
	return found
}

func (c *comparison) satisfiesContains(r *node, w *conjunction) bool {
	matches := countRange{0, w.itemCount.max}
	if w.itemCount.min > 0 && c.includesPart(r.contains, c.itemOf(w, 0)) == nil {
		matches.min = 1
	}
	for _, n := range w.nodes {
		if n.contains == nil {
			continue
		}
		if c.includesPart(r.contains, c.conjoin(n.contains)) == nil {
			matches.min = max(matches.min, n.containsCount.min)
		}
		if n.containsCount.max < matches.max && c.includesPart(n.contains, c.conjoin(r.contains)) == nil {
			matches.max = n.containsCount.max
		}
	}
	return r.containsCount.intersect(matches) == matches
}

func longestPrefix(nodes []*node) (length int) {
	for _, n := range nodes {
		length = max(length, len(n.prefixItems))
	}
	return length
}
