package fetch

// SetRack tells the fetch actors that share s the rack of their broker. Call it before s is shared.
func (s *Sessions) SetRack(rack string) { s.rack = rack }

// CrossRackBytes returns the bytes of records that were sent to consumers that name another rack than that of
// SetRack. It stays 0 on a broker without a rack.
func (s *Sessions) CrossRackBytes() uint64 { return s.crossRackBytes.Load() }

// countCrossRack counts bytes of records that are sent to a consumer, if it is known to be in another rack.
func (s *Sessions) countCrossRack(clientRack string, bytes int64) {
	if clientRack != "" && s.rack != "" && clientRack != s.rack {
		s.crossRackBytes.Add(uint64(bytes))
	}
}
