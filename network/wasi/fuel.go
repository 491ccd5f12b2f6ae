package wasi

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"quorumlab/protocols/external"
)

// This file rewrites a module so that it counts down its remaining work ("fuel") in a global
// variable, and traps when the fuel runs out. Each call, each loop iteration and each 32 bytes of a
// bulk copy or fill cost one unit. Wazero's own interruption mechanism is unsuitable, because it
// leaves the machine code in every loop iteration and depends on the wall clock.
//
// The format is that of the WebAssembly Core Specification 2.0, chapter 5.

const (
	// fuelName is the export name of the WebAssembly global that holds a program's remaining fuel.
	// Fuel is the budget of calls and loop iterations that the program may use before it must wait
	// for input or a timer.
	fuelName = "quorumlab.fuel"
	// fuelAtStart is the budget of calls and loop iterations that a program may use before it first
	// waits for input or a timer. It is larger than later budgets, because the program may have to
	// load an interpreter.
	fuelAtStart = 4 * external.MaxWork
)

// These are the IDs of the sections of a WebAssembly module that are rewritten to add fuel
// metering, which stops a program that computes for too long.
const (
	customSection = 0
	globalSection = 6
	exportSection = 7
	codeSection   = 10
	dataSection   = 11
	// dataCountSection is present if instructions may refer to data segments by their number.
	dataCountSection = 12
)

// cursor reads the binary encoding of a WebAssembly module. It keeps the first error that occurs,
// and has no input left after that.
type cursor struct {
	rest []byte
	err  error
}

// fail discards the remaining input and records err unless an error is recorded already.
func (c *cursor) fail(err error) {
	if c.rest = nil; c.err == nil {
		c.err = err
	}
}

// bytes reads n bytes. If fewer remain, it records an error and returns a single zero byte.
func (c *cursor) bytes(n uint64) []byte {
	if n > uint64(len(c.rest)) {
		c.fail(errors.New("is damaged: it ends too early"))
		return []byte{0}
	}
	taken := c.rest[:n]
	c.rest = c.rest[n:]
	return taken
}

// number reads an unsigned LEB128 number. It can skip a signed number, but then returns a wrong
// value.
func (c *cursor) number() (n uint64) {
	for shift := 0; ; shift += 7 {
		b := c.bytes(1)[0]
		if n |= uint64(b&0x7f) << shift; b < 0x80 {
			return n
		}
	}
}

// skipNumbers skips the given number of LEB128-encoded integers.
func (c *cursor) skipNumbers(count uint64) {
	for ; count > 0 && c.err == nil; count-- {
		c.number()
	}
}

// appendSized appends the length of content in LEB128 encoding, and then content, to dst.
func appendSized(dst, content []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(content))), content...)
}

// extendVector appends count entries, already encoded in entries, to an encoded WebAssembly vector.
// It returns the new vector and the number of entries that vector had before.
func extendVector(vector []byte, count uint64, entries []byte) (extended []byte, oldCount uint64) {
	c := cursor{rest: vector}
	oldCount = c.number()
	return slices.Concat(binary.AppendUvarint(nil, oldCount+count), c.rest, entries), oldCount
}

// addFuelMetering rewrites a WebAssembly module so that it counts its calls and loop iterations
// against a budget, called fuel, and traps when the budget runs out. It adds two global variables:
// the remaining fuel, which is exported, and a scratch value. A WASI program imports no globals, so
// the new ones get the indices right after those that the module defines. It also joins the data
// segments, so that the module starts faster.
func addFuelMetering(module []byte) ([]byte, error) {
	const header = "\x00asm\x01\x00\x00\x00"
	rest, is := bytes.CutPrefix(module, []byte(header))
	if !is {
		return nil, errors.New("is not a core module of WebAssembly; it may be a component for WASI preview 2")
	}
	// A mutable i32 with a constant value. The last byte of fuelAtStart has no sign bit.
	global := append(binary.AppendUvarint([]byte{0x7f, 0x01, 0x41}, fuelAtStart), 0x0b)
	globals := slices.Repeat(global, 2)
	c, out := &cursor{rest: rest}, []byte(header)
	fuel, declared, segmentsAreNumbered := uint64(0), false, false
	for len(c.rest) > 0 {
		id := c.bytes(1)[0]
		content := c.bytes(c.number())
		switch id {
		case customSection:
			continue // Debugging information would point to the wrong offsets.
		case globalSection:
			content, fuel = extendVector(content, 2, globals)
			declared = true
		case exportSection:
			if !declared {
				out = appendSized(append(out, globalSection), append([]byte{2}, globals...))
			}
			content, _ = extendVector(content, 1, binary.AppendUvarint(append(appendSized(nil, []byte(fuelName)), 0x03), fuel))
		case dataCountSection:
			segmentsAreNumbered = true
		case dataSection:
			if !segmentsAreNumbered {
				content = joinDataSegments(content)
			}
		case codeSection:
			code := &cursor{rest: content}
			if content = meterFunctions(code, fuel); code.err != nil {
				return nil, code.err
			}
		}
		out = appendSized(append(out, id), content)
	}
	return out, c.err
}

// bulkInstructions lists the secondary opcodes of the instructions that take a length: init, copy and fill of a
// memory, and init, copy, grow and fill of a table.
var bulkInstructions = []uint64{8, 10, 11, 12, 14, 15, 17}

// meterFunctions reads a WebAssembly module's code section from c, and returns it with instructions
// added at every function entry, loop header and bulk memory operation. These instructions count
// down the program's budget of work, and trap when it runs out. fuelGlobal is the index of the
// global variable that holds the budget.
func meterFunctions(c *cursor, fuelGlobal uint64) []byte {
	get := func(global uint64) []byte { return binary.AppendUvarint([]byte{0x23}, global) }
	set := func(global uint64) []byte { return binary.AppendUvarint([]byte{0x24}, global) }
	// fuel -= 1; if fuel < 0 { unreachable }
	turn := slices.Concat(get(fuelGlobal), []byte{0x41, 1, 0x6b}, set(fuelGlobal), get(fuelGlobal), []byte{0x41, 0, 0x48, 0x04, 0x40, 0x00, 0x0b})
	// The same after fuel -= length >> 5, where the length is on top of the stack and stays there
	bulk := slices.Concat(set(fuelGlobal+1), get(fuelGlobal+1), get(fuelGlobal), get(fuelGlobal+1), []byte{0x41, 5, 0x76, 0x6b}, set(fuelGlobal), turn)
	count := c.number()
	out := binary.AppendUvarint(nil, count)
	var body []byte
	for ; count > 0 && c.err == nil; count-- {
		f := &cursor{rest: c.bytes(c.number())}
		from := f.rest
		f.skipNumbers(2 * f.number()) // the locals
		body = append(append(body[:0], from[:len(from)-len(f.rest)]...), turn...)
		for jumps := new(jumpThreader); len(f.rest) > 0; {
			from = f.rest
			opcode, sub := f.instruction()
			if f.err != nil {
				break
			}
			if index := (cursor{rest: from[1:]}); (opcode == 0x23 || opcode == 0x24) && index.number() >= fuelGlobal {
				f.fail(errors.New("is damaged: it uses a global variable that it does not declare")) // It could set its own fuel.
			}
			if opcode == 0xfc && slices.Contains(bulkInstructions, sub) {
				body = append(body, bulk...)
			}
			if body = append(body, jumps.rewrite(from[:len(from)-len(f.rest)])...); opcode == 0x03 { // loop
				body = append(body, turn...)
			}
		}
		if out = appendSized(out, body); f.err != nil {
			c.fail(f.err)
		}
	}
	return out
}

// instruction reads one WebAssembly instruction with its immediate arguments. It returns the opcode
// and, if that is the prefix 0xfc, the secondary opcode. The opcode may be 0 for instructions that
// do not matter for counting a program's work.
func (c *cursor) instruction() (opcode byte, sub uint64) {
	switch op := c.bytes(1)[0]; {
	case op <= 0x01, op == 0x05, op == 0x0b, op == 0x0f, op == 0x1a, op == 0x1b, op >= 0x45 && op <= 0xc4, op == 0xd1:
		return op, 0
	case op <= 0x04, op == 0x0c, op == 0x0d, op == 0x10, op >= 0x20 && op <= 0x26, op >= 0x3f && op <= 0x42, op == 0xd0, op == 0xd2:
		c.number() // a block type, a label, an index or a constant
		return op, 0
	case op == 0x11, op >= 0x28 && op <= 0x3e: // call_indirect, loads and stores
		c.skipNumbers(2)
	case op == 0x0e: // br_table
		c.skipNumbers(c.number() + 1)
	case op == 0x1c: // select with types
		c.skipNumbers(c.number())
	case op == 0x43:
		c.bytes(4)
	case op == 0x44:
		c.bytes(8)
	case op == 0xfc: // saturating conversions, then bulk operations on memories and tables
		if sub = c.number(); sub == 8 || sub == 10 || sub == 12 || sub == 14 {
			c.skipNumbers(2)
		} else if sub > 8 {
			c.number()
		}
		return op, sub
	case op == 0xfd:
		c.skipSIMDArguments(c.number())
	default:
		c.fail(fmt.Errorf("uses the instruction 0x%02x, which WebAssembly 2.0 does not have; threads and exceptions are not supported", op))
	}
	return 0, 0
}

// skipSIMDArguments skips the immediate arguments of the WebAssembly SIMD instruction with the
// given secondary opcode.
func (c *cursor) skipSIMDArguments(sub uint64) {
	lane := sub >= 84 && sub <= 91
	if sub <= 11 || lane || sub == 92 || sub == 93 { // loads and stores
		c.skipNumbers(2)
	}
	switch {
	case sub == 12 || sub == 13: // a constant, a shuffle
		c.bytes(16)
	case lane || sub >= 21 && sub <= 34:
		c.bytes(1)
	}
}
