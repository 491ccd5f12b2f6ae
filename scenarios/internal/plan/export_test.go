package plan

// These are the specialties that tests select.
const (
	GrayNode    = grayNode
	LeaseExpiry = leaseExpiry
	ManyKeys    = manyKeys
)

// SeedsOf returns the first count seeds whose runs have the given specialty.
func (g *Generator) SeedsOf(kind specialty, count int) (seeds []uint64) {
	for seed := uint64(1); len(seeds) < count; seed++ {
		d := &protocolDraft{Draft: g.newDraft(seed)}
		if d.drawSpecialty(); d.specialty == kind {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}
