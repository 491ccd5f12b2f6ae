package wasi

import "encoding/binary"

// WebAssembly has no goto, so the compiler of Go makes a switch in a loop of each function:
//
//	loop  block … block  local.get 0  br_table …  end  CODE  end  CODE … end
//
// A jump is `i32.const N  local.set 0  br LOOP`. If it leads forward, the block at whose end it
// arrives is still open, and a branch to that block does the same much faster (jump threading).

// threader follows the instructions of one function, and shortens such jumps.
type threader struct {
	depth int       // of open blocks
	last  [2][]byte // the instructions before this one, the latest first
	// loop is the depth of the loop that has had nothing but blocks and a local.get in it, 0 if none.
	loop int
	// Of the switch: the depth of its loop, its variable, and the depth of the block for each case.
	// All blocks up to the depth open are still those that it branches to.
	head, open int
	local      byte
	cases      []int
}

// thread returns what stands for the next instruction.
func (t *threader) thread(in []byte) []byte {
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
