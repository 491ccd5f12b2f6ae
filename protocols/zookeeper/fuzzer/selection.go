package fuzzer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
)

// ActionsParameter is the parameter whose value is "all" or the text of a Selection. Shrinking sets it, to
// leave out the requests that a failure does not need.
const ActionsParameter = "fuzzActions"

// Action identifies one action of one client.
type Action struct {
	// Client is the client's node ID.
	Client protocols.NodeID
	// Number counts the client's actions, from 1.
	Number uint64
}

// Selection lists the actions that clients may take. In place of any other, a client only keeps its session alive.
type Selection []Action

// String returns the actions in the form client:number, separated by spaces, or "none".
func (s Selection) String() string {
	if len(s) == 0 {
		return "none"
	}
	words := make([]string, len(s))
	for i, a := range s {
		words[i] = fmt.Sprintf("%d:%d", a.Client, a.Number)
	}
	return strings.Join(words, " ")
}

// ParseSelection is the inverse of Selection.String. It reports whether text is valid.
func ParseSelection(text string) (s Selection, ok bool) {
	if text == "none" {
		return nil, true
	}
	for word := range strings.FieldsSeq(text) {
		before, after, _ := strings.Cut(word, ":")
		client, clientErr := strconv.ParseUint(before, 10, 16)
		number, numberErr := strconv.ParseUint(after, 10, 64)
		if clientErr != nil || numberErr != nil || number == 0 {
			return nil, false
		}
		s = append(s, Action{protocols.NodeID(client), number})
	}
	return s, len(s) > 0
}

// Select restricts the client to its actions in s.
func (c *Client) Select(s Selection) {
	c.IsRestricted = true
	for _, a := range s {
		if a.Client == c.Self {
			c.Selected = append(c.Selected, a.Number)
		}
	}
	slices.Sort(c.Selected)
}

// Taken returns the actions that the client has been allowed to take so far.
func (c *Client) Taken() (s Selection) {
	for number := uint64(1); number <= c.Actions; number++ {
		if c.isSelected(number) {
			s = append(s, Action{c.Self, number})
		}
	}
	return s
}

// isSelected reports whether the client may take the action with the given number.
func (c *Client) isSelected(number uint64) bool {
	_, found := slices.BinarySearch(c.Selected, number)
	return found || !c.IsRestricted
}
