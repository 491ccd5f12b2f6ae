package wasi

import "encoding/binary"

// WebAssembly has no goto, so the Go compiler turns each function into a switch inside a loop:
//
//	loop  block … block  local.get 0  br_table …  end  CODE  end  CODE … end
//
// A jump is `i32.const N  local.set 0  br LOOP`. For a forward jump, the block that ends at the
// target is still open, and a direct branch to that block is much faster (jump threading).

// jumpThreader speeds up one WebAssembly function. The Go compiler emulates goto by a switch inside
// a loop, and jumpThreader replaces forward jumps through that loop by direct branches.
type jumpThreader struct {
	// depth is the number of open blocks, loops and ifs at the current instruction.
	depth int
	// last holds the two previous instructions, the latest first.
	last [2][]byte
	// loop is the nesting depth of a WebAssembly loop that so far contains only blocks and one
	// local.get, and may therefore be the switch loop with which Go emulates goto. It is 0 if there
	// is no such loop.
	loop int
	// head is the nesting depth of the switch loop with which Go emulates goto.
	head int
	// open is the nesting depth up to which the target blocks of that goto switch are still open.
	open int
	// local is the index of the local variable that selects the case of the goto switch.
	local byte
	// cases holds, for each case of the goto switch, the nesting depth of its target block.
	cases []int
}

// rewrite is called with each encoded instruction of a WebAssembly function, in order, and returns
// the instruction to use in its place. The Go compiler emulates goto by a jump back to a switch in
// a loop; rewrite turns such a jump into a faster, direct branch where possible. It returns all
// other instructions unchanged.
func (t *jumpThreader) rewrite(in []byte) []byte {
	before, loop := t.last, t.loop
	t.last, t.loop = [2][]byte{in, before[0]}, 0
	is := func(in []byte, opcode byte) bool { return len(in) == 2 && in[0] == opcode }
	c := cursor{rest: in[1:]}
	switch in[0] {
	case 0x02, 0x03, 0x04: // block, loop, if
		t.depth++
		if plain := in[1] == 0x40; plain && in[0] == 0x03 {
			t.loop = t.depth
		} else if plain && in[0] == 0x02 && !is(before[0], 0x20) {
			t.loop = loop
		}
	case 0x20: // local.get
		if !is(before[0], 0x20) && len(in) == 2 {
			t.loop = loop
		}
	case 0x0b: // end
		t.depth--
		t.open = min(t.open, t.depth)
	case 0x0e: // br_table
		if loop != 0 && is(before[0], 0x20) {
			t.head, t.open, t.local, t.cases = loop, t.depth, before[0][1], nil
			for range c.number() {
				t.cases = append(t.cases, t.depth-int(c.number()))
			}
		}
	case 0x0c: // br
		if t.depth-int(c.number()) != t.head || !is(before[0], 0x21) || before[0][1] != t.local || len(before[1]) < 2 || before[1][0] != 0x41 {
			break
		}
		constant := cursor{rest: before[1][1:]}
		negative := before[1][len(before[1])-1]&0x40 != 0
		if n := constant.number(); !negative && n < uint64(len(t.cases)) && t.cases[n] > t.head && t.cases[n] <= t.open {
			return binary.AppendUvarint([]byte{0x0c}, uint64(t.depth-t.cases[n]))
		}
	}
	return in
}
