package baddays

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/catalog"
)

// tick is that of a real server, in seconds.
const tick = 0.1

// cell is a protocol with a setting in a situation.
type cell struct {
	setting setting
	row
	column
	// parameters holds those that differ from the simulator's defaults.
	parameters map[string]string
	// timeout is in seconds.
	timeout float64
}

func (c cell) name() string { return c.setting.name + "/" + c.row.name + "/" + c.protocol }

func (s setting) columns() []column {
	return slices.DeleteFunc(slices.Clone(columns), func(c column) bool {
		return s.protocols != "" && !slices.Contains(strings.Fields(s.protocols), c.protocol)
	})
}

// cellsOf returns a cell for each of the setting's columns to which the row applies.
func cellsOf(s setting, r row) (cells []cell) {
	r.clients, r.rate, r.length, r.at = cmp.Or(r.clients, 10), cmp.Or(r.rate, 1), cmp.Or(r.length, 20), cmp.Or(r.at, "n1")
	for _, c := range s.columns() {
		if r.families&c.family == 0 {
			continue
		}
		protocol, _ := protocols.Find(catalog.All().Protocols, c.protocol)
		parameters := map[string]string{}
		maps.Copy(parameters, protocol.ServerDefaults)
		if s.timeout > 0 {
			parameters[c.timeout] = strconv.Itoa(s.timeout)
		}
		if s.initLimit > 0 && protocol.Timeouts.Join != "" {
			parameters[protocol.Timeouts.Join] = strconv.Itoa(s.initLimit)
		}
		if r.needsSnapshot {
			maps.Copy(parameters, protocols.ParseSettings(c.shortLog))
		}
		values, err := protocols.ParameterValues(protocol, parameters)
		if err != nil {
			panic(err)
		}
		ticks, _ := strconv.Atoi(values[c.timeout])
		if timeout := float64(ticks) * tick; r.waitMax == 0 || r.waitMax >= timeout {
			cells = append(cells, cell{s, r, c, parameters, timeout})
		}
	}
	return cells
}

// neededBandwidth returns the bandwidth of the links that every write must cross, or 0 if it has no limit.
func (c cell) neededBandwidth() float64 {
	if c.farNode != "" && c.farNode != c.at && !c.isNeeded {
		return 0
	}
	return c.bandwidth
}

// latency returns the time that a write needs if nothing else delays it than an fsync that has just begun.
func (c cell) latency() float64 {
	trips, crossings := c.trips, 1.0
	if c.at != "n1" && c.family&patient != 0 { // The write goes to the leader first.
		crossings++
		if c.farNode == "" { // Otherwise the leader has a quorum close by.
			trips += c.trips
		}
	}
	latency := 2*c.fsyncs*c.fsync*c.timeout + 2*trips*c.delay
	if bandwidth := c.neededBandwidth(); bandwidth > 0 {
		latency += crossings * float64(c.size) / bandwidth
	}
	return latency
}

// clientTimeout returns how long a measured client waits for an answer. That is long, unless its writes may get lost.
func (c cell) clientTimeout() float64 {
	if c.losesLeader {
		return max(1, 4*c.latency())
	}
	return cmp.Or(c.waitMax, max(20, 4*(c.timeout+c.latency())))
}

// standstill returns the time for which the row's faults may stop all writes.
func (c cell) standstill() float64 {
	// An election has up to three phases, each with a round trip and a forced write, and messages that wait for a tick.
	const electionPhases = 3
	total := c.down
	if c.losesLeader {
		total += c.detection*c.timeout + electionPhases*(2*c.delay+c.fsync*c.timeout+tick)
		total += c.clientTimeout() // A write that was lost occupies its client for that long.
	}
	if c.isNeeded {
		total += c.lacks / c.bandwidth
	}
	return total
}

// floor returns the longest time between two successful writes that no protocol of this kind could be blamed for.
func (c cell) floor() float64 {
	pause := max(1, 1/(c.rate*float64(c.clients))) // The clients' own pauses last up to about a second, unless they write rarely.
	return c.standstill() + c.latency() + pause
}

// duration returns the length of the measurement. It shows an outage of twice the floor, and has room for 16 writes in a row.
func (c cell) duration() float64 { return max(c.length, 3*c.floor(), 16*c.latency()) }

// limit returns the number of writes that the clients, the disks and the links allow during the measurement.
func (c cell) limit() float64 {
	concurrent := c.clients
	if c.family != service {
		concurrent = min(concurrent, bootstrap.SessionsPerNode)
	}
	if c.keys > 0 {
		const keysPerTransaction = 4
		concurrent = min(concurrent, c.keys/keysPerTransaction)
	}
	perSecond := float64(c.clients) * c.rate
	if c.latency() > 0 {
		perSecond = min(perSecond, float64(concurrent)/c.latency())
	}
	if bandwidth := c.neededBandwidth(); bandwidth > 0 && c.size > 0 {
		perSecond = min(perSecond, bandwidth/float64(c.size))
	}
	return perSecond * (c.duration() - c.standstill() - c.latency())
}

// leastWritten returns the bytes that the disks must take for that many writes: one copy for each node that keeps it.
func (c cell) leastWritten(writes int) float64 {
	const keyAndValue = 12 // This is the size of a write whose value is not padded.
	copies := 2.0          // A majority of three has that many, and so has a transaction with two participants.
	if c.family == commit && c.size > 0 {
		copies = 1
	}
	total := copies * float64(writes*max(c.size, keyAndValue))
	if c.lagging != "" {
		total += c.lacks
	}
	return total
}
