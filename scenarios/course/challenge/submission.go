package challenge

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/lazyregexp"
)

// Submission is what a student hands in for a challenge, a puzzle whose goal is to make a protocol
// violate a property. It lists the student's moves, such as message deliveries and crashes, which
// need not solve the puzzle.
type Submission struct {
	// Challenge is the name of the challenge.
	Challenge string
	// Student is the ID for which the challenge is varied, or "".
	Student string
	// Moves lists the IDs of the moves, such as "deliver.n1.n2.Prepare".
	Moves []string
	// Hints is the number of hints that the student reports having used, or UnknownHints. Nothing
	// can verify it.
	Hints int
}

// UnknownHints is the value of Submission.Hints if the submitted link does not say how many hints
// the student used.
const UnknownHints = -1

// Link returns the submission as the fragment of a URL, beginning with "#". Appended to the address
// of the site that `quorumlab site` writes, it opens the game at the same position.
func (s Submission) Link() string {
	link := "#challenge=" + s.Challenge
	if s.Student != "" {
		link += "&student=" + s.Student
	}
	if s.Hints != UnknownHints {
		link += "&hints=" + strconv.Itoa(s.Hints)
	}
	return link + "&moves=" + strings.Join(s.Moves, ",")
}

// MaxSubmissionBytes limits the size of a student's solution to a challenge, which is handed in as
// a file or as a link.
const MaxSubmissionBytes = 64 << 10

// linkPattern finds a link to a challenge in the text that a student hands in, and captures the
// link's parameters, such as "challenge=NAME&moves=A,B". The parameters may follow the "#" of a
// URL, or appear without a URL.
var linkPattern = lazyregexp.New(`(?:^|[#\s])((?:\w+=[\w.,%-]*&)*challenge=[^\s<>"')\]]*)`)

// IsLink reports whether a text contains the URL of a challenge, a puzzle for students.
func IsLink(text string) bool { return linkPattern().MatchString(text) }

// ReadSubmission parses a solution that a student hands in. The text must contain one link that
// encodes a challenge's name and the moves played, either as a full URL or only as the part from
// "#" on. The rest of the text, such as the student's name, is ignored. On an error, the result
// still has the challenge's name if that could be read.
func ReadSubmission(r io.Reader) (Submission, error) {
	links, err := readLinks(r)
	if len(links) > 1 {
		err = fmt.Errorf("the text contains %d links, and only one game can be continued; give one of them", len(links))
	}
	if err != nil {
		return Submission{Hints: UnknownHints}, err
	}
	return parseLink(links[0])
}

// maxLinks limits how many solutions one file may hold.
const maxLinks = 100

// readLinks returns the parameters of each distinct link in a text, of which there must be at least one.
func readLinks(r io.Reader) (links []string, err error) {
	data, err := io.ReadAll(io.LimitReader(r, MaxSubmissionBytes+1))
	switch {
	case err != nil:
		return nil, err
	case len(data) > MaxSubmissionBytes:
		return nil, fmt.Errorf("the submission is larger than %d KiB, so it is not a solution", MaxSubmissionBytes>>10)
	}
	// Windows may save a text with a byte order mark, or in UTF-16, where ASCII alternates with zeros.
	text := strings.NewReplacer("\ufeff", "", "\xff\xfe", "", "\xfe\xff", "", "\x00", "").Replace(string(data))
	for _, match := range linkPattern().FindAllStringSubmatch(text, -1) {
		if link := strings.TrimRight(match[1], ".,;"); !slices.Contains(links, link) {
			links = append(links, link)
		}
	}
	switch {
	case strings.TrimSpace(text) == "":
		return nil, errors.New("the submission is empty")
	case len(links) == 0:
		return nil, errors.New("the submission contains no link of the form #challenge=NAME&moves=MOVES")
	case len(links) > maxLinks:
		return nil, fmt.Errorf("the submission contains more than %d links", maxLinks)
	}
	return links, nil
}

// parseLink decodes a student's submission from the parameters of a link, such as
// "challenge=NAME&hints=0&moves=A,B". It rejects unknown and repeated parameters.
func parseLink(parameters string) (Submission, error) {
	values, err := url.ParseQuery(parameters)
	s := Submission{Challenge: values.Get("challenge"), Student: values.Get("student"), Hints: UnknownHints}
	if err != nil {
		return s, fmt.Errorf("the link is damaged: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch {
		case !slices.Contains([]string{"challenge", "student", "hints", "moves", "lang"}, name):
			return s, fmt.Errorf("the link has the unknown parameter %s", quote(name))
		case len(values[name]) > 1:
			return s, fmt.Errorf("the link has the parameter %s more than once", quote(name))
		}
	}
	if values.Has("hints") {
		hints, err := strconv.ParseUint(values.Get("hints"), 10, 16)
		if err != nil {
			return s, fmt.Errorf("the link gives %s as the number of hints", quote(values.Get("hints")))
		}
		s.Hints = int(hints)
	}
	if moves := values.Get("moves"); moves != "" {
		s.Moves = strings.Split(moves, ",")
	}
	if len(s.Moves) > maxMoves {
		return s, fmt.Errorf("the link has %d moves, but a game has at most %d", len(s.Moves), maxMoves)
	}
	return s, nil
}

// maxQuotedRunes is how many characters an error message quotes from the solution that a student
// has handed in.
const maxQuotedRunes = 60

// quote makes a text that a student has handed in safe to show in an error message. It shortens the
// text, puts it in quotes, and escapes control characters.
func quote(text string) string { return strconv.Quote(display.Clip(text, maxQuotedRunes)) }
