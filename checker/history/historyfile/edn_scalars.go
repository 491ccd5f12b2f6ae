package historyfile

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// isDelimiter is true for the bytes that end a keyword, number or symbol.
var isDelimiter = [256]bool{
	' ': true, '\t': true, '\n': true, '\v': true, '\f': true, '\r': true, ',': true, ';': true, '"': true,
	'[': true, ']': true, '(': true, ')': true, '{': true, '}': true,
}

// readString parses a quoted string into f. The escapes in a regular expression are kept as they are.
func (e *ednReader) readString(f *form, isRegexp bool) {
	f.kind = stringForm
	e.at++
	rest := e.window[e.at:]
	for i, c := range rest { // Most strings are short and plain.
		if c == '"' {
			f.text = e.texts.intern(rest[:i])
			e.at += i + 1
			return
		}
		if c == '\\' || c == '\n' || c >= utf8.RuneSelf {
			break
		}
	}
	var text []byte
	for {
		switch c := e.readByte(); {
		case c == endOfInput:
			e.failTruncated(fmt.Sprintf("the end of the string begun in line %d, column %d", f.line, f.column))
			return
		case c == '"':
			f.text = string(e.requireUTF8(f, text))
			return
		case c == '\\' && isRegexp:
			text = append(text, '\\', byte(e.readByte()))
		case c == '\\':
			text = utf8.AppendRune(text, e.readEscape())
		default:
			text = append(text, byte(c))
		}
	}
}

// requireUTF8 returns text, which belongs to f, with invalid bytes replaced. They are a flaw.
func (e *ednReader) requireUTF8(f *form, text []byte) []byte {
	if utf8.Valid(text) {
		return text
	}
	e.noteFlaw(f, "bytes that are not UTF-8", "text")
	return bytes.ToValidUTF8(text, []byte("\ufffd"))
}

// readEscape parses the escape sequence after a backslash in a string, and returns the character
// that it stands for.
func (e *ednReader) readEscape() rune {
	place := form{line: e.line, column: e.column()}
	c := rune(e.readByte())
	if i := strings.IndexRune(`tnrbf"\/`, c); i >= 0 {
		return rune("\t\n\r\b\f\"\\/"[i])
	}
	code := rune(-1)
	if c == 'u' {
		code = e.readCodePoint()
	}
	if utf16.IsSurrogate(code) && e.peek(0) == '\\' && e.peek(1) == 'u' {
		e.at += 2
		code = utf16.DecodeRune(code, e.readCodePoint())
	}
	if !utf8.ValidRune(code) {
		e.noteFlaw(&place, quote(`\`+string(c)), `an escape such as \n, \" or \u0041`)
	}
	return code
}

// readCodePoint parses the four hexadecimal digits after \u. It returns -1 if there are none.
func (e *ednReader) readCodePoint() rune {
	if e.peek(3) == endOfInput {
		return -1
	}
	code, err := strconv.ParseUint(string(e.window[e.at:e.at+4]), 16, 16)
	if err != nil {
		return -1
	}
	e.at += 4
	return rune(code)
}

// readToken consumes the bytes up to the next delimiter, which belong to f. The result is valid
// until more is read. The first byte always belongs to the token, and so does the one after an
// initial backslash, as in \(.
func (e *ednReader) readToken(f *form) []byte {
	length, bits := 1, e.window[e.at]
	if bits == '\\' && e.peek(1) > ' ' {
		length, bits = 2, e.window[e.at+1]
	}
	for {
		rest := e.window[e.at:]
		for length < len(rest) && !isDelimiter[rest[length]] {
			bits |= rest[length]
			length++
		}
		if length < len(rest) || !e.extend() {
			break
		}
	}
	if e.err != nil {
		return []byte("nil")
	}
	token := e.window[e.at : e.at+length]
	e.at += length
	if bits >= utf8.RuneSelf {
		e.lineStart += len(token) - utf8.RuneCount(token)
		return e.requireUTF8(f, token)
	}
	return token
}

// readAtom parses nil, a boolean, a keyword, a character, a number or a symbol into f.
func (e *ednReader) readAtom(f *form) {
	token := e.readToken(f)
	if token[0] == ':' && len(token) > 1 {
		f.kind, f.text = keywordForm, e.texts.intern(token[1:])
		return
	}
	f.text = e.texts.intern(token)
	switch {
	case isCanonicalInteger(token):
		f.kind = intForm
	case f.text == "nil" || f.text == "null":
		f.kind, f.text = nilForm, ""
	case f.text == "true" || f.text == "false":
		f.kind = boolForm
	case token[0] == '\\' && len(token) > 1:
		f.kind = charForm
	case strings.IndexAny(strings.TrimLeft(f.text, "+-"), "0123456789") == 0:
		e.normalizeNumber(f)
	default:
		f.kind = symbolForm
		if first, _ := utf8.DecodeRune(token); !unicode.IsLetter(first) && !strings.ContainsRune(".*+!-_?$%&=<>/", first) {
			e.noteFlaw(f, quote(f.text), "an EDN value")
		}
	}
}

// isCanonicalInteger reports whether token has only digits, and no leading zero.
func isCanonicalInteger(token []byte) bool {
	for _, c := range token {
		if c < '0' || c > '9' {
			return false
		}
	}
	return token[0] != '0' || len(token) == 1
}

// readUnreadable parses an object as Clojure printed it before version 1.7, #<Class text>, from
// its opening angle bracket. The text is arbitrary, so the end is found by counting angle brackets.
func (e *ednReader) readUnreadable(f *form) {
	text, depth := []byte("#"), 0
	for {
		c := e.readByte()
		switch previous := text[len(text)-1]; {
		case c == endOfInput:
			e.failTruncated(fmt.Sprintf("> for the #< in line %d, column %d", f.line, f.column))
			return
		case c == '<':
			depth++
		case c == '>' && previous != '-' && previous != '=':
			depth--
		}
		if text = append(text, byte(c)); depth == 0 {
			f.kind, f.text = symbolForm, string(e.requireUTF8(f, text))
			return
		}
	}
}

// normalizeNumber sets the kind of the number in f and rewrites its text, so that equal numbers
// such as 3 and 3N, or 1.0 and 1.00, have the same text.
func (e *ednReader) normalizeNumber(f *form) {
	sign, digits := "", strings.TrimPrefix(f.text, "+")
	if rest, negative := strings.CutPrefix(f.text, "-"); negative {
		sign, digits = "-", rest
	}
	if integer := strings.TrimSuffix(digits, "N"); strings.Trim(integer, "0123456789") == "" {
		f.kind = intForm
		if integer = strings.TrimLeft(integer, "0"); integer == "" {
			sign, integer = "", "0"
		}
		f.text = sign + integer
		return
	}
	if over, under, ratio := strings.Cut(digits, "/"); ratio && strings.Trim(over+under, "0123456789") == "" && over != "" && under != "" {
		f.kind = floatForm // Clojure writes ratios in lowest terms, so the text is already canonical.
		return
	}
	value, err := strconv.ParseFloat(sign+strings.TrimSuffix(digits, "M"), 64)
	if err != nil || strings.Trim(digits, "+-0123456789.eEM") != "" {
		e.noteFlaw(f, quote(f.text), "a number")
	}
	f.kind, f.text = floatForm, strconv.FormatFloat(value, 'g', -1, 64)
}
