package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A place is a set of clients that reach the same nodes throughout a run, and belong to the same region. It holds what
// their requests have met with. Times are in nanoseconds.
type place struct {
	name string
	// client is the first of its clients, and home names that one's node, or is "".
	client spec.Client
	home   string
	// kinds lists the kinds of request that it has sent, and lateKinds those in the second half of the faults.
	kinds, lateKinds []history.Kind
	// givenUp lists the periods in which no design is expected to serve it, and faultsToSurvive the faults outside them.
	givenUp         []measure.Window
	faultsToSurvive []faultlog.FaultSpan

	// shares holds the availability of each kind of request during the faults.
	shares []measure.SideShare
	// waits holds how long each request has taken, which is history.Never if it was not served.
	waits map[waitKey][]int64
	// slowest holds the first of the longest of those waits.
	slowest map[waitKey]wait
	// load counts the requests before the faults, and those that were processed at all. To be refused for a conflict is
	// not a matter of load.
	load map[history.Kind]measure.Share
	// answeredReads and staleReads count reads that were due during the faults.
	answeredReads, staleReads int
	// missesFault is true if none of its requests was due during some lasting fault that it is to survive.
	missesFault bool
	lostWrites  int
	// strip holds the outages.
	strip        Strip
	isOutageOver bool
	// resolution is the length below which its requests are too far apart to notice an outage.
	resolution int64
	// lastFailed is the ID of its last request that was not answered in time, or 0.
	lastFailed int
	// retries holds the IDs under which a longer run repeats that request.
	retries []int
	// lastingOutage is the time for which its last outage has lasted in a longer run, without an end, or 0.
	lastingOutage int64
	// errors counts, by period, the reasons for which its requests have failed.
	errors [2]map[string]int
	// isInLargestSide is true unless a partition leaves more nodes on another side than on its own.
	isInLargestSide bool
}

// waitKey selects requests by their kind, and by when they were due.
type waitKey struct {
	period period
	kind   history.Kind
	// isAcross selects only the transactions that span several databases, and that are not declined for lack of funds.
	isAcross bool
}

// wait is how long a request has taken, and when its client stopped waiting.
type wait struct{ length, at int64 }

// period says whether a request was due before a run's first fault or during its faults.
type period int

const (
	beforeFault period = iota // In a run without faults, this is the whole run.
	duringFault
)

// isGivenUp reports whether no design is expected to serve the place during any of the faults.
func (p *place) isGivenUp() bool { return p.givenUp != nil && len(p.faultsToSurvive) == 0 }

// findPlaces returns the places of a run, and the index of each client's, by its index. A final reader's is -1.
func findPlaces(result *runner.Result) (places []place, indexes []int) {
	run := &result.Run
	isNamed := hasNamedClients(run)
	var reaches []string
	var homes [][]string
	for _, c := range run.Clients {
		if c.IsFinalReader {
			indexes = append(indexes, -1)
			continue
		}
		name := c.Side
		if !isNamed {
			name = clientSide(result, &c, mainFaultStart(result.Faults))
		}
		givenUp, faultsToSurvive := givenUpPeriods(result, &c)
		reach := fmt.Sprint(name, " ", describeReach(result, &c), givenUp)
		i := slices.Index(reaches, reach)
		if i < 0 {
			i = len(places)
			p := place{name: name, client: c, givenUp: givenUp, faultsToSurvive: faultsToSurvive}
			if !c.Outside {
				p.home = run.Cluster.Nodes[c.Nodes[0]-1].Name
			}
			p.isInLargestSide = c.Outside || !slices.ContainsFunc(result.Faults, func(f faultlog.FaultSpan) bool {
				return splitsCluster(f) && len(f.Groups[max(0, sideOf(f, p.home))]) < len(f.Groups[0])
			})
			places, reaches, homes = append(places, p), append(reaches, reach), append(homes, nil)
		}
		if home := run.Cluster.Nodes[c.Nodes[0]-1].Name; !slices.Contains(homes[i], home) {
			homes[i] = append(homes[i], home)
		}
		indexes = append(indexes, i)
	}
	namesakes := map[string]int{}
	for _, p := range places {
		namesakes[p.name]++
	}
	for i := range places {
		if namesakes[places[i].name] > 1 {
			places[i].name = strings.Join(homes[i], " ")
		}
	}
	return places, indexes
}

// describeReach returns a text that is the same for two clients if the faults affect them alike.
func describeReach(result *runner.Result, c *spec.Client) string {
	if c.Outside {
		return ""
	}
	home := result.Run.Cluster.Nodes[c.Nodes[0]-1].Name
	if run := &result.Run; run.Regions == nil && run.Targets != (spec.ServiceTargets{}) && (len(result.Faults) == 0 || len(run.Links.Between) > 0) {
		return home // A target holds at each node, and no region says which are near each other.
	}
	return describeEffects(result.Faults, home)
}

// describeEffects returns a text that is the same for two nodes if the faults affect them alike. In a partial partition,
// each node may reach different ones.
func describeEffects(faults []faultlog.FaultSpan, node string) (effects string) {
	for _, f := range faults {
		switch {
		case splitsCluster(f):
			effects += fmt.Sprint(" ", sideOf(f, node))
		case f.Kind == sim.FaultPartition:
			effects += " " + node
		case f.Node == node:
			effects += fmt.Sprint(" ", f.Kind, f.From, f.To)
		}
	}
	return effects
}

// sideOf returns the index of the group in which a partition leaves a node.
func sideOf(partition faultlog.FaultSpan, node string) int {
	return slices.IndexFunc(partition.Groups, func(group []string) bool { return slices.Contains(group, node) })
}

// isDown reports whether one of the faults stops the place's own node during a partition. CAP asks nothing of such a node.
func (p *place) isDown(faults []faultlog.FaultSpan, partition faultlog.FaultSpan) bool {
	return slices.ContainsFunc(faults, func(f faultlog.FaultSpan) bool {
		return f.Node != "" && f.Node == p.home && separatesReplicas(f) && f.From < partition.To && f.To > partition.From
	})
}

// isUnservedDuring reports whether a place has lacked service for most of a fault. If its requests are too
// few to say for how long, it is enough that none of one kind was answered.
func (s *sample) isUnservedDuring(p *place, fault faultlog.FaultSpan) bool {
	isUnserved := func(share measure.SideShare) bool { return share.Answered == 0 }
	return s.outlastsFault(p, []faultlog.FaultSpan{fault}) || slices.ContainsFunc(p.shares, isUnserved) && p.resolution > int64(fault.To-fault.From)/3
}

// mainFaultStart returns when the first partition began that has split the nodes, or else the first fault.
func mainFaultStart(faults []faultlog.FaultSpan) time.Duration {
	if len(faults) == 0 {
		return 0
	}
	return faults[max(0, slices.IndexFunc(faults, splitsCluster))].From
}

// measurePlace fills in what the given requests of a place have met with in the run of s.
func (s *sample) measurePlace(p *place, requests []measure.Operation) {
	for i := range requests {
		if requests[i].Side = p.name; !slices.Contains(p.kinds, requests[i].Kind) {
			p.kinds = append(p.kinds, requests[i].Kind)
		}
	}
	p.shares = measure.Availability(slices.Values(requests), s.faultWindows, s.deadline, s.end)
	p.waits, p.slowest, p.load = map[waitKey][]int64{}, map[waitKey]wait{}, map[history.Kind]measure.Share{}
	healthy := s.healthyPeriod(requests)
	for i := range requests {
		op := &requests[i]
		if _, isLost := slices.BinarySearch(s.lostIDs, op.ID); isLost {
			p.lostWrites++
		}
		if op.IsCutOff(s.deadline, s.end) {
			continue
		}
		isInFault := contains(s.faultWindows, op.Intended)
		if isInFault && 2*op.Intended >= s.during.From+s.during.To && !slices.Contains(p.lateKinds, op.Kind) {
			p.lateKinds = append(p.lateKinds, op.Kind)
		}
		if isInFault && op.Kind == history.Read && op.Wait() != history.Never {
			if p.answeredReads++; s.isAnomaly(op) {
				p.staleReads++
			}
		}
		if healthy.Contains(op.Intended) {
			load := p.load[op.Kind]
			if load.Total++; op.Wait() != history.Never || op.Error == protocols.Conflict {
				load.Answered++
			}
			p.load[op.Kind] = load
			p.addWait(beforeFault, op, s.isAcross(op))
		}
		if isInFault && (p.isGivenUp() || !contains(p.givenUp, op.Intended)) {
			p.addWait(duringFault, op, s.isAcross(op))
		}
		if op.Wait() > s.deadline {
			p.lastFailed = op.ID
		}
	}
	requests = slices.DeleteFunc(requests, func(op measure.Operation) bool {
		return op.Intended < s.before.From || op.IsCutOff(s.deadline, s.end)
	})
	p.strip, p.isOutageOver = s.newStrip(p.name, requests)
	p.resolution = max(s.deadline, s.longestPause(requests))
	p.missesFault = slices.ContainsFunc(p.faultsToSurvive, func(f faultlog.FaultSpan) bool {
		isDue := func(op measure.Operation) bool { return int64(f.From) <= op.Intended && op.Intended <= int64(f.To) }
		return int64(f.To-f.From) > s.deadline && !slices.ContainsFunc(requests, isDue)
	})
}

// addWait records how long a request has taken, or why it has failed.
func (p *place) addWait(in period, op *measure.Operation, isAcross bool) {
	own := wait{op.Wait(), op.Intended}
	if op.Started && op.Return != history.Never {
		own.at = op.Return
	}
	for _, key := range slices.Compact([]waitKey{{in, op.Kind, false}, {in, op.Kind, isAcross}}) {
		if p.waits[key] = append(p.waits[key], own.length); own.length > p.slowest[key].length {
			p.slowest[key] = own
		}
	}
	if own.length == history.Never {
		if p.errors[in] == nil {
			p.errors[in] = map[string]int{}
		}
		p.errors[in][cmp.Or(op.Error, sim.TimedOut)]++
	}
}

// healthyPeriod returns the time in which the requests of a place were due that no fault can have affected. It ends with
// the first one that the faults found waiting and not yet late. To leave out only such ones would favour the quick.
func (s *sample) healthyPeriod(requests []measure.Operation) measure.Window {
	isInterrupted := func(op *measure.Operation) bool {
		return op.Intended+s.deadline > s.before.To && (!op.Started || op.Return > s.before.To)
	}
	period := s.before
	if first := find(requests, isInterrupted); first != nil {
		period.To = min(period.To, first.Intended-1)
	}
	return period
}

func contains(windows []measure.Window, at int64) bool {
	return slices.ContainsFunc(windows, func(w measure.Window) bool { return w.Contains(at) })
}

// longestPause returns the longest time within the faults for which no request was due, or the mean time between those
// of the rarest kind if that is longer.
func (s *sample) longestPause(requests []measure.Operation) (longest int64) {
	counts := map[history.Kind]int64{}
	previous := s.during.From
	for i := range requests {
		counts[requests[i].Kind]++
		if at := requests[i].Intended; s.during.Contains(at) {
			longest, previous = max(longest, at-previous), at
		}
	}
	for _, count := range counts {
		longest = max(longest, (requests[len(requests)-1].Intended-requests[0].Intended)/count)
	}
	return max(longest, s.during.To-previous)
}
