package groups

import "github.com/chronik-go/chronik/actors/adminclient/transactions"

// noteBlockedMoves warns of the moves to offsets at which read_committed consumers have to wait.
func (c *cluster) noteBlockedMoves(moves []Move) {
	partitions := map[string][]int32{}
	for _, move := range moves {
		partitions[move.Topic] = append(partitions[move.Topic], move.Partition)
	}
	found := transactions.FindBlocked(c.session, c.client, partitions)
	var blocked []transactions.Blocked
	for _, move := range moves {
		if b := found.At(move.Topic, move.Partition); b != nil && move.Then >= b.LastStable {
			blocked = append(blocked, *b)
		}
	}
	transactions.Note(c.session, blocked, "Moving the group does not get it past the transaction: it gets no "+
		"committed records until that ends, and skips those before its new offset.")
}
