package fuzzer

import "slices"

// Feature is an optional part of ZooKeeper's API, or an optional behavior of a client. A client
// always creates, reads, writes and deletes persistent znodes. A run that uses few features tests
// them more deeply than a run that uses all (Groce et al., Swarm Testing, ISSTA 2012).
type Feature string

// These are the features that a client may use.
const (
	ephemeralNodes    Feature = "ephemeral"
	sequentialNodes   Feature = "sequential"
	containerNodes    Feature = "container"
	ttlNodes          Feature = "ttl"
	multis            Feature = "multi"
	listings          Feature = "list"
	accessControl     Feature = "acl"
	quotas            Feature = "quota"
	oneTimeWatches    Feature = "watch"
	persistentWatches Feature = "persistent-watch"
	syncs             Feature = "sync"
	largeData         Feature = "large"
	pipelining        Feature = "pipeline"
	invalidRequests   Feature = "invalid"
	sessionClosing    Feature = "close"
	sessionExpiry     Feature = "expire"
	reconnects        Feature = "reconnect"
	sessionMoves      Feature = "move"
	readOnlyMode      Feature = "read-only"
	reconfiguration   Feature = "reconfigure"
	requiredLogin     Feature = "login"
)

// FeaturesParameter is the name of the parameter that selects the features of the clients in a run.
const FeaturesParameter = "fuzzFeatures"

// Features returns all features.
func Features() []Feature {
	return []Feature{
		ephemeralNodes, sequentialNodes, containerNodes, ttlNodes, multis, listings, accessControl, quotas, oneTimeWatches,
		persistentWatches, syncs, largeData, pipelining, invalidRequests, sessionClosing, sessionExpiry, reconnects, sessionMoves,
		readOnlyMode, reconfiguration, requiredLogin,
	}
}

// has reports whether the client has the given feature.
func (c *Client) has(feature Feature) bool { return slices.Contains(c.Features, feature) }

// uses returns true in one of n calls if the client has the given feature, and otherwise never.
func (c *Client) uses(feature Feature, n int) bool { return c.oneIn(n) && c.has(feature) }

// oneIn returns true with the probability 1/n.
func (c *Client) oneIn(n int) bool { return c.below(n) == 0 }

// below returns a random number from 0 to n-1.
func (c *Client) below(n int) int {
	c.Random += 0x9e3779b97f4a7c15
	return int(mix(c.Random) % uint64(n))
}

// pick returns one of the given values at random.
func pick[T any](c *Client, values ...T) T { return values[c.below(len(values))] }

// mix is the output function of the generator SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
