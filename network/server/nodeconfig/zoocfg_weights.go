package nodeconfig

import (
	"slices"
	"strings"
)

// checkWeights refuses groups and weights unless they describe a simple majority: all voters are in
// one group, and have the same weight above 0.
func (p *zooCfgParser) checkWeights() {
	var voters []string
	for _, number := range p.withPrefix("server.") {
		if !strings.Contains(strings.ToLower(p.text("server."+number)), ":observer") {
			voters = append(voters, number)
		}
	}
	groups := p.withPrefix("group.")
	for _, number := range groups {
		key := "group." + number
		members := slices.Sorted(strings.SplitSeq(p.text(key), ":"))
		if lookUpSetting(key) != nil && (len(groups) > 1 || !slices.Equal(members, voters)) {
			p.reject(key, majority+" Remove all groups and weights, or put all voting servers into one group.", "%v is not supported, and concerns quorums", p.properties[key])
		}
	}
	weights := map[int]bool{}
	for _, number := range voters {
		if p.text("weight."+number) == "" {
			weights[1] = true // This is ZooKeeper's default.
		}
	}
	weightOf := map[string]int{}
	for _, number := range p.withPrefix("weight.") {
		isObserver := p.text("server."+number) != "" && !slices.Contains(voters, number)
		if key := "weight." + number; lookUpSetting(key) != nil && !isObserver {
			weightOf[key] = p.number(key, 1, 0)
			weights[weightOf[key]] = true
		}
	}
	for key, weight := range weightOf { // The problems are sorted later.
		if weight == 0 || weight != 1 && len(weights) > 1 {
			p.reject(key, majority+" Give them all the same weight, and make a server that must not vote an observer.",
				"%v is not supported: all voting servers must have the same weight, above 0", p.properties[key])
		}
	}
}
