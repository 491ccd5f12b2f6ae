package depgraph

import "slices"

// This file handles the places where each of many readers has a dependency with each of many
// writers. Listing those dependencies one by one would take quadratic time and memory.

// bundle stands for a dependency between each of some readers and the writer of each of some versions,
// unless the two are the same transaction.
type bundle struct {
	// kind is RW if the readers missed the versions, and WR if they read them.
	kind Kind
	// readers is sorted.
	readers  []int32
	versions []*Version
}

// bundlesOpenVersions reports whether the RW that lead to the open versions in every order form a bundle.
func (o *Order) bundlesOpenVersions() bool {
	return len(o.Versions) > o.Known+1 && len(o.Versions[o.Known-1].Readers) > 1
}

// bundles returns the dependencies that eachDependency leaves out, given the same inCurrentOrder.
func (h *History) bundles(inCurrentOrder bool) []bundle {
	var all []bundle
	for i, order := range h.Orders {
		if order.NumAlike > 0 {
			var versions []*Version
			for _, alike := range h.Orders[i : i+1+order.NumAlike] {
				versions = append(versions, alike.Versions[1])
			}
			all = append(all, bundle{RW, order.Versions[0].Readers, versions}, bundle{WR, order.Versions[1].Readers, versions})
		} else if !inCurrentOrder && order.bundlesOpenVersions() {
			all = append(all, bundle{RW, order.Versions[order.Known-1].Readers, order.Versions[order.Known:]})
		}
	}
	return all
}

// dependency returns the dependency between one of the readers and the writer of one of the versions.
func (b *bundle) dependency(reader int32, v *Version) Dependency {
	if b.kind == RW {
		return Dependency{reader, v.Writer, RW, v}
	}
	return Dependency{v.Writer, reader, WR, v}
}

// hasReader reports whether a transaction is one of the readers.
func (b *bundle) hasReader(txn int32) bool {
	_, isFound := slices.BinarySearch(b.readers, txn)
	return isFound
}

// updaters returns the readers that also wrote one of the versions, in ascending order.
func (b *bundle) updaters() []int32 {
	var txns []int32
	for _, v := range b.versions {
		if b.hasReader(v.Writer) {
			txns = append(txns, v.Writer)
		}
	}
	slices.Sort(txns)
	return txns
}

// addBundleEdges adds paths for the dependencies of a bundle, which lead through the given vertex.
func (g *graph) addBundleEdges(b *bundle, vertex int32, add func(int32, arc)) {
	if b.kind == WR {
		for _, v := range b.versions {
			add(g.commit(v.Writer), newArc(vertex, WR))
		}
		for _, reader := range b.readers {
			add(vertex, newArc(g.start(reader), WR))
		}
		return
	}
	// A path through the vertex would lead from an updater to itself, so it gets edges of its own. Two
	// updaters are a lost update, which every graph with RW forbids, so further ones need no edges.
	updaters := b.updaters()
	for _, v := range b.versions {
		add(vertex, newArc(g.commit(v.Writer), RW))
		for _, updater := range updaters[:min(len(updaters), 2)] {
			if updater != v.Writer {
				add(g.start(updater), newArc(g.commit(v.Writer), RW))
			}
		}
	}
	for _, reader := range b.readers {
		if _, isUpdater := slices.BinarySearch(updaters, reader); !isUpdater {
			add(g.start(reader), newArc(vertex, RW))
		}
	}
}

// eachBundledDependency calls visit for the bundled dependencies between transactions that are
// neighbors on one of the cycles.
func (h *History) eachBundledDependency(cycles [][]Dependency, visit func(Dependency)) {
	neighbors := map[int32][]int32{}
	for _, d := range slices.Concat(cycles...) {
		neighbors[d.From], neighbors[d.To] = append(neighbors[d.From], d.To), append(neighbors[d.To], d.From)
	}
	for _, b := range h.bundles(false) {
		for _, v := range b.versions {
			for _, txn := range neighbors[v.Writer] {
				if b.hasReader(txn) {
					visit(b.dependency(txn, v))
				}
			}
		}
	}
}

// countRepeatedReads returns the number of reads that the orders which are alike repeat. A solver
// lists each of them, although they take no memory in the history.
func (h *History) countRepeatedReads() int {
	count := 0
	for _, order := range h.Orders {
		if order.NumAlike > 0 {
			count += order.NumAlike * (len(order.Versions[0].Readers) + len(order.Versions[1].Readers))
		}
	}
	return count
}
