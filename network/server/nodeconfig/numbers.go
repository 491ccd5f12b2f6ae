package nodeconfig

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols/support/lazyregexp"
)

// decodedKeys lists the numbers that ZooKeeper reads with Integer.getInteger or Long.getLong, so that 0x10 and #10 are
// hexadecimal, 010 is octal, and an empty value leaves the default. It reads the others with Integer.parseInt, as decimal.
var decodedKeys = []string{
	"admin.serverPort", "electionPortBindRetry", fsyncWarningKey, "globalOutstandingLimit", "jute.maxbuffer", "maxCnxns", "snapCount",
	"znode.container.checkIntervalMs",
}

// fsyncWarningKey is the only number of 64 bits.
const fsyncWarningKey = "fsync.warningthresholdms"

// decodable matches what Integer.decode accepts. Go would also take 0b1, 0o7 and 1_000.
var decodable = lazyregexp.New(`^[+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+)$`)

// parseNumber reads the value of a key as ZooKeeper does.
func parseNumber(key, text string) (number int, ok bool) {
	base := 10
	if slices.Contains(decodedKeys, key) && decodable().MatchString(text) {
		base, text = 0, strings.Replace(text, "#", "0x", 1)
	}
	long, err := strconv.ParseInt(text, base, 64)
	if key == fsyncWarningKey {
		long = min(long, math.MaxInt32)
	}
	return int(long), err == nil && long == int64(int32(long))
}

// parsePort returns a port in the form in which Go reads it.
func parsePort(key, text string) (port string, ok bool) {
	number, ok := parseNumber(key, text)
	return strconv.Itoa(number), ok && number >= 0 && number <= math.MaxUint16
}

// hasNumber reports whether a numeric key is set.
func (p *zooCfgParser) hasNumber(key string) bool {
	entry, set := p.properties[key]
	return entry.value != "" || set && !slices.Contains(decodedKeys, key)
}

// anyNumber is the minimum of a key for which ZooKeeper gives all negative numbers a meaning.
const anyNumber = math.MinInt32

// number returns the integer value of a zoo.cfg key, or byDefault if the key is not set. It records
// a configuration error if the value is not an integer or is below minimum.
func (p *zooCfgParser) number(key string, byDefault, minimum int) int {
	if !p.hasNumber(key) {
		return byDefault
	}
	number, ok := parseNumber(key, p.text(key))
	if !ok || number < minimum {
		p.reject(key, key+"="+strconv.Itoa(byDefault)+numberAdvice(key), "%s is %q, and must be a whole number from %d to %d", key, p.text(key), max(minimum, 0), math.MaxInt32)
		return byDefault
	}
	return number
}

func numberAdvice(key string) string {
	if slices.Contains(decodedKeys, key) {
		return ", with nothing else on the line; as in ZooKeeper, a leading 0 makes this number octal"
	}
	return ", in decimal and with nothing else on the line"
}

// port returns the value of a zoo.cfg key that holds a TCP port, or "" if it is not set. yamlPath
// names the field of Config that the port will fill, so that a later error about that field can
// point to the right line of the zoo.cfg.
func (p *zooCfgParser) port(key, yamlPath string) string {
	text := p.text(key, yamlPath)
	if !p.hasNumber(key) {
		return ""
	}
	port, ok := parsePort(key, text)
	if !ok {
		p.reject(key, "use a number up to 65535"+numberAdvice(key), "%s is %q, which is not a port", key, text)
		return "1" // Anything else would cause further errors.
	}
	return port
}

// clientPort is like port, but also returns "" for 0, which closes a port for clients.
func (p *zooCfgParser) clientPort(key, yamlPath string) string {
	if port := p.port(key, yamlPath); port != "0" {
		return port
	}
	return ""
}

// intervalUnits holds the units of Time.parseTimeInterval in ZooKeeper 3.10.
var intervalUnits = map[string]time.Duration{"": time.Hour, "ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour}

// hours returns the value of a key that is a number of hours, or a number with a unit. It is nil if the key is not set,
// and 0 if the number is negative.
func (p *zooCfgParser) hours(key string) *float64 {
	if !p.hasNumber(key) {
		return nil
	}
	text := strings.ToLower(p.text(key))
	digits := strings.TrimRight(text, "msdh")
	number, isNumber := parseNumber(key, digits)
	unit, isUnit := intervalUnits[text[len(digits):]]
	if !isNumber || !isUnit {
		p.reject(key, key+"=1, or "+key+"=30m", "%s is %q, and must be a whole number of hours, or one followed by ms, s, m, h or d", key, p.text(key))
	}
	return new(float64(max(0, number)) * float64(unit) / float64(time.Hour))
}
